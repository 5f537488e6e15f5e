package dev.rollcall.agent.transport.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LookupErrorsTest {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @SuppressWarnings("NullAway.Init")
    private Path hosts;

    @BeforeEach
    void writeHosts() throws IOException {
        hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n10.0.0.2\th2.example  H2 # h3\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Name or service not known",
                "No address associated with hostname",
                "Name does not resolve",
                "nodename nor servname provided, or not known"
            })
    void recognisesUnknownName(String text) {
        assertInstanceOf(UnknownHostException.class, translate("h3", text));
        Path none = directory.resolve("none");
        assertInstanceOf(UnknownHostException.class, LookupErrors.translate("h3", error("h3", text), none));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Temporary failure in name resolution",
                "Non-recoverable failure in name resolution",
                "System error",
                "Try again",
                "Der Name oder der Dienst ist nicht bekannt"
            })
    void recognisesFailedLookup(String text) {
        IOException failure = translate("h3", text);
        assertFalse(failure instanceof UnknownHostException);
        Throwable cause = failure.getCause();
        assertEquals(text, cause == null ? null : cause.getMessage());
        assertEquals(translate("h3", "Name or service not known").getMessage(), failure.getMessage());
    }

    /** The resolver could not open /etc/hosts, and the name server does not know the name. */
    @Test
    void nameInHostsFileIsNotUnknown() {
        assertFalse(translate("h2", "Name or service not known") instanceof UnknownHostException);
    }

    private IOException translate(String host, String text) {
        return LookupErrors.translate(host, error(host, text), hosts);
    }

    private static UnknownHostException error(String host, String text) {
        return new UnknownHostException(host + ": " + text);
    }
}
