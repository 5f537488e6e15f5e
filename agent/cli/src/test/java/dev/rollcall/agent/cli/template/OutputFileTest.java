package dev.rollcall.agent.cli.template;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OutputFileTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @Test
    void replacesTheTargetOfALinkAndKeepsItsMode() throws IOException {
        Path target = Files.writeString(directory.resolve("target"), "1");
        Files.setPosixFilePermissions(target, PosixFilePermissions.fromString("rwxr-----"));
        Path link = Files.createSymbolicLink(directory.resolve("link"), Path.of("target"));
        OutputFile file = new OutputFile(link, null, TIMEOUT);

        try (InputStream reader = Files.newInputStream(link)) {
            assertFalse(file.write("1"));
            assertTrue(file.write("2"));
            assertEquals('1', reader.read());
        }

        assertEquals("2", Files.readString(target));
        assertEquals("rwxr-----", PosixFilePermissions.toString(Files.getPosixFilePermissions(target)));
        try (Stream<Path> files = Files.list(directory)) {
            assertEquals(2, files.count());
        }
    }

    @Test
    void theNextRunRepeatsACommandThatHasFailed() throws Exception {
        Path out = directory.resolve("out");
        OutputFile failing = new OutputFile(out, "exit 3", TIMEOUT);
        failing.write("1");
        assertEquals(
                "the command of --exec failed with exit code 3",
                assertThrows(IOException.class, failing::runPendingCommand).getMessage());

        OutputFile next = new OutputFile(out, "echo ran >> '" + directory.resolve("log") + "'", TIMEOUT);
        assertFalse(next.write("1"));
        next.runPendingCommand();
        next.runPendingCommand();

        assertEquals("ran\n", Files.readString(directory.resolve("log")));
    }

    @Test
    void killsACommandAfterItsTimeout() throws IOException {
        OutputFile file = new OutputFile(directory.resolve("out"), "exec sleep 600", Duration.ofMillis(1));
        file.write("1");
        assertThrows(IOException.class, file::runPendingCommand);
    }

    @Test
    void refusesWhatItCannotReplace() {
        assertThrows(IOException.class, () -> new OutputFile(directory, null, TIMEOUT));
        assertThrows(IOException.class, () -> new OutputFile(directory.resolve("no/file"), null, TIMEOUT));
    }
}
