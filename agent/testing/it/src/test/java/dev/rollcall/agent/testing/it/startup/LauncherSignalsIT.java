package dev.rollcall.agent.testing.it.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.InstalledCopy;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests signals to the launcher, also as process 1 of a container, for which the kernel has no default signal actions. */
class LauncherSignalsIT {
    private static final List<String> CONTAINER =
            List.of("unshare", "--user", "--map-root-user", "--pid", "--fork", "--kill-child", "--mount-proc");

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @SuppressWarnings("NullAway.Init")
    private InstalledCopy copy;

    private @Nullable Process launcher;

    @BeforeEach
    void install() throws Exception {
        copy = new InstalledCopy(directory);
    }

    @AfterEach
    void kill() {
        if (launcher != null) {
            launcher.destroyForcibly();
        }
    }

    @Test
    @JvmOnly("AppCDS archives")
    void stopsWhileCreatingArchive() throws Exception {
        assertStops(List.of(), "TERM", 143);
    }

    @Test
    @JvmOnly("AppCDS archives")
    void stopsWhileCreatingArchiveInContainer() throws Exception {
        assertStops(container(), "TERM", 143);
    }

    @Test
    @JvmOnly("AppCDS archives")
    void trainingAndItsStoreEndWithTheAgent() throws Exception {
        Process process = copy.start(
                List.of(),
                Map.of(),
                directory.resolve("log"),
                "--join=127.0.0.1:1",
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=http://127.0.0.1:" + TestCluster.ports(1).get(0));
        launcher = process;
        awaitTraining("store");
        process.destroyForcibly();

        Await.until("all processes have exited", () -> copy.processes().isEmpty());
        assertEquals(List.of(), copy.createdFiles());
    }

    /** Sends a signal while the launcher creates an archive. */
    private void assertStops(List<String> wrapper, String signal, int exitCode) throws Exception {
        Path log = directory.resolve("log");
        Process process = copy.start(wrapper, Map.of(), log, "archive");
        launcher = process;
        awaitTraining("voter");
        signal(process, wrapper, signal);

        assertTrue(process.waitFor(30, TimeUnit.SECONDS), "the launcher exits");
        assertEquals(exitCode, process.exitValue(), Files.readString(log));
        assertEquals(List.of(), copy.createdFiles());
        Await.until("all processes have exited", () -> copy.processes().isEmpty());
    }

    private static List<String> container() {
        Program.assumeNamespaces();
        return CONTAINER;
    }

    private void awaitTraining(String role) {
        Await.until(
                "a training agent is running",
                () -> copy.processes().stream().anyMatch(line -> line.contains("AppCdsTraining " + role)));
    }

    @Test
    void stopsAgentInContainer() throws Exception {
        Path log = directory.resolve("log");
        List<Integer> ports = TestCluster.ports(2);
        String peer = "http://127.0.0.1:" + ports.get(1);
        Process process = copy.start(
                container(),
                Map.of("ROLLCALL_JAVA_OPTS", "-Xshare:off"),
                log,
                "--name=n1",
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=http://127.0.0.1:" + ports.get(0),
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=n1=" + peer);
        launcher = process;
        Await.until("the agent is ready", () -> Files.readString(log).contains("ready to serve client requests"));
        signal(process, CONTAINER, "TERM");

        assertTrue(process.waitFor(30, TimeUnit.SECONDS), "the launcher exits");
        assertEquals(0, process.exitValue());
        assertTrue(Files.readString(log).endsWith("stopped\n"), Files.readString(log));
    }

    @Test
    void reloadsUnderNohup() throws Exception {
        assertReloads(List.of("nohup"), List.of());
    }

    @Test
    void reloadsInContainer() throws Exception {
        assertReloads(container(), CONTAINER);
    }

    /** @param parent the wrapper if it stays the parent of the launcher */
    private void assertReloads(List<String> wrapper, List<String> parent) throws Exception {
        Path log = directory.resolve("log");
        Path services = Files.writeString(directory.resolve("services.yaml"), "services: []");
        Process process = copy.start(
                wrapper,
                Map.of("ROLLCALL_JAVA_OPTS", "-Xshare:off"),
                log,
                "--join=127.0.0.1:1",
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=http://127.0.0.1:" + TestCluster.ports(1).get(0),
                "--services-file=" + services);
        launcher = process;
        Await.until("the agent listens", () -> Files.readString(log).contains("listening"));
        signal(process, parent, "HUP");
        Await.until("the agent has reloaded", () -> Files.readString(log).contains("reloaded: "));
        assertTrue(process.isAlive());
    }

    /** Sends the signal to the launcher, which is a child of {@code unshare}. */
    private static void signal(Process process, List<String> wrapper, String signal) throws Exception {
        long pid = wrapper.isEmpty()
                ? process.pid()
                : process.children().findFirst().orElseThrow().pid();
        assertEquals(
                0,
                new ProcessBuilder("kill", "-" + signal, Long.toString(pid))
                        .start()
                        .waitFor());
    }
}
