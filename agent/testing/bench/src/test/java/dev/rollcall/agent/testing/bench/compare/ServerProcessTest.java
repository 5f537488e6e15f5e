package dev.rollcall.agent.testing.bench.compare;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.cli.CommandException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class ServerProcessTest {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @Test
    void reportsExitCodeAndLog() throws InterruptedException {
        try (ServerProcess process = process("echo failed; exit 3")) {
            process.start();
            process.awaitExit();
            CommandException failure = assertThrows(CommandException.class, process::requireAlive);
            assertEquals("/bin/sh ended with exit code 3:\nfailed\n", failure.getMessage());
        }
    }

    @Test
    void pausesAndResumes() throws IOException, InterruptedException {
        try (ServerProcess process = process("exec cat")) {
            process.start();
            process.pause();
            Path stat = Path.of("/proc", Long.toString(process.pid()), "stat");
            await().until(() -> Files.readString(stat).contains(") T "));
            assertNull(process.exit());
            process.resume();
            process.terminate();
            assertEquals("ended with exit code 143", process.exit());
        }
    }

    @Test
    void readsMemoryAndProcessorTime() {
        long self = ProcessHandle.current().pid();
        assertTrue(ProcFiles.cpuUs(self) > 0);
        double mb = ProcFiles.residentMb(self);
        assertTrue(mb > 10 && mb < 10_000, mb + " MB");
    }

    private ServerProcess process(String script) {
        return new ServerProcess(List.of("/bin/sh", "-c", script), directory.resolve("log"));
    }
}
