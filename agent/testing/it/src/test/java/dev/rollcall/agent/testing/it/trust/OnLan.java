package dev.rollcall.agent.testing.it.trust;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.LongTest;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** A test with a {@link Lan} of its own. */
@LongTest
public abstract class OnLan {
    @SuppressWarnings("NullAway.Init")
    protected Lan lan;

    @BeforeEach
    void connect(@TempDir Path directory) throws IOException {
        lan = new Lan(directory);
    }

    @AfterEach
    void disconnect() {
        if (lan != null) {
            lan.close();
        }
    }

    protected static void assertHas(String part, String text) {
        assertTrue(text.contains(part), () -> "expected '" + part + "' in:\n" + text);
    }
}
