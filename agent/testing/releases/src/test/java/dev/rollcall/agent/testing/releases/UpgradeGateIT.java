package dev.rollcall.agent.testing.releases;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restarts a sidecar, and asks only the voter whether the next agent may be stopped. */
class UpgradeGateIT {
    private final JarCommands commands = new JarCommands(AgentProcess.currentJar());

    UpgradeGateIT() throws Exception {}

    @Test
    void opensOnlyForARunningSidecarWithTraffic(@TempDir Path directory) throws Exception {
        String own = "http://127.0.0.1:" + TestCluster.ports(1).get(0);
        try (AgentProcess voter = AgentProcess.singleVoter("n1", directory);
                AgentProcess sidecar = new AgentProcess(
                        "side",
                        directory,
                        List.of(
                                "--name=side",
                                "--data-dir=" + directory.resolve("side"),
                                "--join=127.0.0.1:" + voter.clientPort(),
                                "--listen-client-urls=" + own,
                                "--drain-delay=0",
                                "--service=web",
                                "--service-port=" + voter.clientPort(),
                                "--ttl=300s"))) {
            String url = "http://127.0.0.1:" + voter.clientPort();
            String gate = "doctor --upgrading --agent side --endpoints " + url;
            voter.start();
            sidecar.start();
            await(0, gate, "other machines cannot use " + url + " of n1");
            expect(1, gate + " --agent-version 9.0.0", "does not run 9.0.0");

            expect(0, "handover --for 10m --endpoints " + own, "");
            assertEquals(0, sidecar.terminate(), sidecar::log);
            expect(1, gate, "has stopped with a handover");
            sidecar.start();
            await(0, gate, "");

            expect(0, "drain --wait --endpoints " + own, "");
            assertEquals(0, sidecar.terminate(), sidecar::log);
            expect(1, "doctor --upgrading --endpoints " + own, "add --agent 127.0.0.1");
            sidecar.start();
            await(1, gate, "is drained, which a restart does not end");
            expect(1, "doctor --upgrading --endpoints " + own, "rollcall drain --undo");
            await(0, gate + " --allow-drained", "");
            expect(0, "drain --undo --endpoints " + own, "");
            await(0, gate, "");

            sidecar.kill();
            expect(1, gate, "instances: side");
        }
    }

    private void expect(int exit, String line, String text) throws ReflectiveOperationException {
        JarCommands.Result result = commands.run(line);
        assertEquals(exit, result.exit(), result.output());
        assertTrue(result.output().contains(text), result.output());
    }

    private void await(int exit, String line, String text) {
        Awaitility.await()
                .pollInterval(Duration.ofMillis(500))
                .atMost(Duration.ofMinutes(2))
                .untilAsserted(() -> expect(exit, line, text));
    }
}
