package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two agents with the same name, as after a machine was cloned. */
class NamesakesIT {
    @TempDir
    private Path directory;

    private AgentProcess clone(String log, int voter) {
        return new AgentProcess(
                log,
                directory,
                List.of(
                        "--name=host",
                        "--data-dir=" + directory.resolve(log),
                        "--join=127.0.0.1:" + voter,
                        "--listen-client-urls=http://127.0.0.1:"
                                + TestCluster.ports(1).get(0),
                        "--service=web",
                        "--service-id=w",
                        "--service-port=" + voter));
    }

    @Test
    void bothAgentsAndDoctorNameTheInstance() throws Exception {
        try (AgentProcess voter = AgentProcess.singleVoter("n1", directory);
                AgentProcess first = clone("first", voter.clientPort());
                AgentProcess second = clone("second", voter.clientPort())) {
            voter.start();
            first.start();
            Await.until("the first has registered", () -> first.log().contains("is registered as passing"));
            second.start();
            Await.until("the first says so", () -> first.log().contains("web/w is already registered by agent host"));
            Await.until("the second says so", () -> second.log().contains("has replaced its registration of web/w"));
            Await.until("the voter lists both agents and the conflict", () -> {
                String agents =
                        new AgentMonitor(voter.clientPort()).get("/v1/agents").body();
                return agents.split("\"id\":\"host\"", -1).length == 3 && agents.contains("web/w");
            });
            try (RunningCommand doctor =
                    new RunningCommand(directory, List.of("doctor", "--endpoints=127.0.0.1:" + voter.clientPort()))) {
                assertEquals(1, doctor.exitCode());
                assertTrue(
                        doctor.out().contains("cannot register web/w, because another agent with the same name"),
                        doctor::out);
            }
        }
    }
}
