package dev.rollcall.agent.testing.it.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a script can rely on as soon as {@code /readyz} succeeds. */
class ReadinessIT {
    @Test
    void sidecarThatStartsBeforeItsVoterServesLookupsWhenItIsReady(@TempDir Path directory) throws Exception {
        AgentMonitor local = new AgentMonitor(TestCluster.ports(1).get(0));
        try (AgentProcess voter = AgentProcess.singleVoter("n1", directory);
                AgentProcess sidecar = new AgentProcess(
                        "sidecar",
                        directory,
                        List.of(
                                "--data-dir=" + directory.resolve("sidecar"),
                                "--join=127.0.0.1:" + voter.clientPort(),
                                "--listen-client-urls=http://127.0.0.1:" + local.port()))) {
            sidecar.start();
            Await.until(
                    "the sidecar lacks its store",
                    () -> local.get("/readyz").body().contains("linearizable_read failed"));
            voter.start();

            local.awaitReady();
            HttpResponse<String> lookup = local.get("/v1/services/web");
            assertEquals(200, lookup.statusCode(), lookup::body);

            AgentMonitor member = new AgentMonitor(voter.clientPort());
            member.awaitReady();
            assertTrue(member.get("/v1/members").body().contains("\"name\":\"n1\""));
        }
    }
}
