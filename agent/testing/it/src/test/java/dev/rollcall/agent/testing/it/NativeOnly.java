package dev.rollcall.agent.testing.it;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/** Marks a test that is only part of a run on the {@link NativeExecutable}. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Tag(NativeOnly.TAG)
public @interface NativeOnly {
    String TAG = "native";
}
