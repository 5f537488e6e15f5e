package dev.rollcall.agent.testing.it.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.syntax.Labels;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With users, a service whose name looks like a target of another service does not get that traffic. */
class TargetOwnersIT {
    private final Callers callers = new Callers(null);

    @Test
    void onlyTheOwnerDecidesWhereATargetLeads(@TempDir Path directory) throws Exception {
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory).withArguments("--bcrypt-cost=4")) {
            agent.start();
            int port = agent.clientPort();
            new AgentMonitor(port).awaitReady();
            callers.ok(port, "site", "name", "east", "--endpoints=127.0.0.1:" + port);
            List<String> targets = List.of("web:grpc", "web@east", "web.service.east", "blue.web");
            callers.awaitStatus(
                    200,
                    Who.LOCAL,
                    port,
                    "PUT /v1/services/web/instances/own {'ports':{'grpc':1},'tags':['blue'],'checks':[]}");
            Stream.concat(targets.stream(), Stream.of("api.web", "web:absent"))
                    .forEach(name -> callers.awaitStatus(
                            200,
                            Who.LOCAL,
                            port,
                            "PUT /v1/services/" + name + "/instances/other {'port':2,'checks':[]}"));
            targets.forEach(target -> assertTrue(lookUp(port, target).contains("other"), target));

            callers.addUser(Who.LOCAL, port, "root", "READ");
            callers.etcd(Who.LOCAL, port, "auth/enable", "{}");
            try (Rollcall client =
                    Rollcall.builder().agents("127.0.0.1:" + port).build()) {
                for (String target : targets) {
                    Await.until(
                            target + " leads to its owner",
                            () -> lookUp(port, target).contains("\"own\""));
                    assertEquals("own", client.subscribe(target).pick().id());
                    assertEquals(
                            "other", client.subscribe(Labels.of(target)).pick().id());
                }
                assertEquals("other", client.subscribe("api.web").pick().id());
                assertEquals("other", client.subscribe("web:absent").pick().id());
            }
        }
    }

    private String lookUp(int port, String target) {
        return callers.send(Who.LOCAL, port, "GET /v1/services/" + target).body();
    }
}
