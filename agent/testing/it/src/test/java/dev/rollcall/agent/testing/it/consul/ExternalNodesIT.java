package dev.rollcall.agent.testing.it.consul;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The nodes that Consul's {@code catalog/register} creates. */
class ExternalNodesIT {
    private final List<Integer> ports = TestCluster.ports(2);
    private final Callers callers = new Callers(null);

    private void register(String fields) {
        HttpResponse<String> response = callers.send(
                Who.LOCAL, ports.get(0), Callers.encoded("PUT /v1/catalog/register {'Node':'rds'," + fields + "}"));
        assertEquals(200, response.statusCode(), response.body());
    }

    private List<String> listed(String path, String field) {
        return new JsonArray(
                        callers.send(Who.LOCAL, ports.get(0), "GET /v1/" + path).body())
                .stream().map(one -> ((JsonObject) one).getString(field)).toList();
    }

    @Test
    void nodeBehavesAsInConsul(@TempDir Path directory) {
        List<String> flags = List.of(
                "--name=a0",
                "--data-dir=" + directory.resolve("a0"),
                callers.listenUrls(ports.get(0)),
                "--initial-cluster=a0=http://127.0.0.1:" + ports.get(1));
        try (AgentProcess agent = new AgentProcess("a0", directory, flags)) {
            agent.start();
            callers.awaitStatus(200, Who.LOCAL, ports.get(0), "GET /v1/services");

            register("'Address':'127.0.0.51','Service':{'ID':'one','Service':'old'}");
            register("'Address':'127.0.0.51','NodeMeta':{'kind':'db'},'Service':{'ID':'one','Service':'new'}");
            register("'Address':'127.0.0.52','SkipNodeUpdate':true,'Service':{'Service':'second'},"
                    + "'Check':{'Name':'alive','ServiceID':'second','Status':'critical','Output':'down'}");
            Await.until(
                    "the check has an output",
                    () -> !listed("health/checks/second", "Output").get(0).isEmpty());

            assertAll(
                    () -> assertEquals(List.of(), listed("catalog/service/old", "ServiceID")),
                    () -> assertEquals(List.of("one"), listed("catalog/service/new", "ServiceID")),
                    () -> assertEquals(
                            List.of("127.0.0.51"), listed("catalog/service/second?node-meta=kind:db", "Address")),
                    () -> assertEquals(List.of("down"), listed("health/checks/second", "Output")),
                    () -> assertEquals(List.of("a0"), listed("agent/members", "Name")));
        }
    }
}
