package dev.rollcall.agent.testing.it.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.InstalledCopy;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the launcher and its AppCDS archives. */
@LongTest
@JvmOnly("AppCDS archives")
class LauncherIT {
    private static final String READY = "ready to serve client requests";

    @TempDir
    private Path home;

    private InstalledCopy copy;

    @BeforeEach
    void install() throws IOException {
        copy = new InstalledCopy(home);
    }

    @Test
    void firstAgentCreatesArchiveForTheNext() throws Exception {
        String first = voterUntil(
                "", () -> archives().stream().anyMatch(file -> file.toString().endsWith(".jsa")));
        assertTrue(first.lines().noneMatch(line -> line.startsWith("rollcall:")), first);

        Path loaded = home.resolve("loaded");
        String again = voterUntilReady("-Xlog:class+load:file=" + loaded);
        assertEquals(1, archives().size());
        assertTrue(
                Files.readAllLines(loaded).stream()
                        .anyMatch(line -> line.contains("dev.rollcall.agent.server.Agent ")
                                && line.contains("shared objects file")),
                "the agent's classes are loaded from the archive");
        assertTrue(again.lines().allMatch(line -> line.contains("INFO")), again);
    }

    @Test
    void ignoresInvalidArchive() throws Exception {
        assertEquals(0, run(List.of("archive"), ""));
        assertEquals(Runtime.version().feature() >= 25 ? 4 : 3, archives().size());
        for (Path archive : archives()) {
            Files.delete(archive);
            Files.writeString(archive, "no archive at all");
        }

        String log = voterUntilReady("");
        assertTrue(log.lines().allMatch(line -> line.contains("INFO")), log);

        assertEquals(0, run(List.of("archive"), ""));
        for (Path archive : archives()) {
            assertTrue(Files.size(archive) > 1 << 20);
        }
    }

    @Test
    void killedTrainingCreatesNoArchive() throws Exception {
        Process launcher = copy.start(List.of(), Map.of(), home.resolve("archive.log"), "archive");
        Await.until(
                "the training has recorded classes",
                () -> copy.createdFiles().stream().anyMatch(scratch -> Files.exists(scratch.resolve("voter"))));
        launcher.children().forEach(ProcessHandle::destroyForcibly);

        assertTrue(launcher.waitFor(300, TimeUnit.SECONDS));
        assertEquals(1, launcher.exitValue());
        assertEquals(0, Files.size(archives().get(0)));
    }

    @Test
    void informationCommandsCreateNoArchive() throws Exception {
        for (List<String> words : List.of(
                List.<String>of(),
                List.of("--version"),
                List.of("-version"),
                List.of("--help"),
                List.of("-h"),
                List.of("agent", "--help"),
                List.of("--join", "n1:2379", "--help"),
                List.of("archive", "--help"),
                List.of("version"),
                List.of("help"))) {
            Path output = Files.createTempFile(home, "said", ".log");
            Process process = start(words, "", output);
            assertTrue(process.waitFor(300, TimeUnit.SECONDS));
            assertEquals(0, process.exitValue());
            assertTrue(
                    Files.readString(output).startsWith("Rollcall: ")
                            || Files.readString(output).startsWith("Usage: rollcall ")
                            || Files.readString(output).startsWith("rollcall "),
                    () -> words.toString());
            assertEquals(List.of(), archives(), () -> words.toString());
        }
    }

    @Test
    void wrongFlagCreatesNoArchive() throws Exception {
        assertEquals(2, run(List.of("--nmae=n1"), ""));
        Await.until("all processes have exited", () -> copy.processes().isEmpty());
        assertEquals(List.of(), archives());
    }

    private String voterUntilReady(String javaOptions) throws Exception {
        return voterUntil(javaOptions, () -> true);
    }

    private String voterUntil(String javaOptions, Callable<Boolean> done) throws Exception {
        List<Integer> ports = TestCluster.ports(2);
        String client = "http://127.0.0.1:" + ports.get(0);
        String peer = "http://127.0.0.1:" + ports.get(1);
        Path log = Files.createTempFile(home, "voter", ".log");
        Process voter = start(
                List.of(
                        "--name=launched",
                        "--data-dir=" + Files.createTempDirectory(home, "data"),
                        "--listen-client-urls=" + client,
                        "--advertise-client-urls=" + client,
                        "--listen-peer-urls=" + peer,
                        "--initial-advertise-peer-urls=" + peer,
                        "--initial-cluster=launched=" + peer),
                javaOptions,
                log);
        try {
            Await.until("the voter is ready", () -> Files.readString(log).contains(READY));
            Await.until("the voter has run long enough", 300, done);
        } finally {
            voter.destroy();
            assertTrue(voter.waitFor(30, TimeUnit.SECONDS));
        }
        Await.until("all processes have exited", () -> copy.processes().isEmpty());
        return Files.readString(log);
    }

    private int run(List<String> words, String javaOptions) throws Exception {
        Process process = start(words, javaOptions, Files.createTempFile(home, "run", ".log"));
        assertTrue(process.waitFor(300, TimeUnit.SECONDS));
        return process.exitValue();
    }

    private Process start(List<String> words, String javaOptions, Path log) throws IOException {
        List<String> command = new ArrayList<>(List.of(copy.launcher().toString()));
        command.addAll(words);
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("ROLLCALL_JAVA_OPTS", javaOptions);
        return builder.start();
    }

    private List<Path> archives() throws IOException {
        return copy.createdFiles();
    }
}
