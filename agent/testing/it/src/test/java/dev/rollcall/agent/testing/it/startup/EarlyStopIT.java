package dev.rollcall.agent.testing.it.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests SIGTERM during a long start, while the agent waits for its cluster. */
class EarlyStopIT {
    @Test
    void stopsWhileWaitingForCluster(@TempDir Path directory) {
        List<Integer> ports = TestCluster.ports(3);
        String peer = "http://127.0.0.1:" + ports.get(1);
        try (AgentProcess agent = new AgentProcess(
                "n2",
                directory,
                List.of(
                        "--name=n2",
                        "--data-dir=" + directory.resolve("n2"),
                        "--listen-client-urls=http://127.0.0.1:" + ports.get(0),
                        "--listen-peer-urls=" + peer,
                        "--initial-advertise-peer-urls=" + peer,
                        "--initial-cluster-state=existing",
                        "--initial-cluster=n1=http://127.0.0.1:" + ports.get(2) + ",n2=" + peer))) {
            agent.start();
            Await.until("the agent is listening", () -> agent.log().contains("listening on "));
            assertEquals(0, agent.terminate(), agent::log);
        }
    }
}
