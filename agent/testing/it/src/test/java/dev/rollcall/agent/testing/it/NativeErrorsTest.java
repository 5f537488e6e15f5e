package dev.rollcall.agent.testing.it;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NativeErrorsTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "org.graalvm.nativeimage.MissingReflectionRegistrationError: Cannot reflectively invoke",
                "Caused by: java.lang.ClassNotFoundException: a.B",
                "rollcall: java.lang.NoSuchMethodException: a.B.<init>()",
                "java.lang.NoSuchFieldError: a.B.c",
                "com.oracle.svm.core.jdk.UnsupportedFeatureError: Classes cannot be defined at runtime"
            })
    void showsAnErrorWithItsStack(String line) {
        assertEquals(Optional.of(line + "\n\tat a.B"), NativeErrors.excerpt("INFO starting\n" + line + "\n\tat a.B\n"));
    }

    @Test
    void acceptsOtherErrors() {
        assertEquals(Optional.empty(), NativeErrors.excerpt("ERROR java.nio.file.NoSuchFileException: log.db\n"));
    }
}
