package dev.rollcall.agent.testing.it.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Only the sync opens the jars of the Kubernetes client. */
@JvmOnly("jars")
class CommandJarsIT {
    @TempDir
    private Path directory;

    @Test
    void syncOpensTheClientAndItsAgentDoesNot() throws Exception {
        Files.writeString(directory.resolve("kubeconfig"), """
                current-context: test
                contexts: [{name: test, context: {cluster: test}}]
                clusters: [{name: test, cluster: {server: "https://127.0.0.1:%d"}}]
                """.formatted(
                        TestCluster.ports(1).get(0)));
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            agent.start();
            new AgentMonitor(agent.clientPort()).awaitReady();
            String endpoints = "--endpoints=127.0.0.1:" + agent.clientPort();
            try (RunningCommand sync = new RunningCommand(
                    directory, List.of("kubernetes", "sync", "--kubeconfig=kubeconfig", endpoints))) {
                Await.until(
                        "the sync logs",
                        () -> !sync.process.isAlive() || sync.err().contains("waiting for"));
                assertTrue(hasOpened(sync.process.pid(), "kubernetes-client"), sync::err);
                assertFalse(hasOpened(agent.pid(), "kubernetes"));
                sync.process.destroy();
                assertTrue(List.of(0, 143).contains(sync.exitCode()), sync::err);
            }
        }
    }

    @Test
    void otherCommandsDescribeTheSyncWithoutOpeningItsClient() throws Exception {
        Path installation = AgentProcess.currentJar().resolveSibling(".");
        Files.copy(AgentProcess.currentJar(), directory.resolve("rollcall.jar"));
        Files.createSymbolicLink(directory.resolve("lib"), installation.resolve("lib"));
        assertEquals(
                "rollcall: kubernetes is not installed: copy the directory kubernetes of this version next to rollcall.jar\n",
                run(1, "kubernetes", "sync"));

        Files.createDirectory(directory.resolve("kubernetes"));
        String own = "kubernetes/rollcall-agent-kubernetes.jar";
        Files.copy(installation.resolve(own), directory.resolve(own));
        // A command that opens this pipe blocks until its timeout.
        Program.run(0, List.of("mkfifo", directory + "/kubernetes/kubernetes-client.jar"));
        assertTrue(run(0, "help").contains("kubernetes"));
        assertTrue(run(0, "completion", "bash").contains("--kubeconfig"));
    }

    private String run(int exitCode, String... words) throws Exception {
        List<String> line = new ArrayList<>(List.of("timeout", "120", System.getProperty("java.home") + "/bin/java"));
        line.addAll(List.of("-XX:TieredStopAtLevel=1", "-jar", directory + "/rollcall.jar"));
        line.addAll(List.of(words));
        return Program.run(exitCode, line);
    }

    private static boolean hasOpened(long pid, String name) throws IOException {
        for (File descriptor : Objects.requireNonNullElse(new File("/proc/" + pid + "/fd").listFiles(), new File[0])) {
            if (descriptor.getCanonicalFile().getName().contains(name)) {
                return true;
            }
        }
        return false;
    }
}
