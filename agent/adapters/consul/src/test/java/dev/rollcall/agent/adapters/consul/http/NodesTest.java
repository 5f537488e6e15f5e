package dev.rollcall.agent.adapters.consul.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.adapters.consul.http.ConsulFixture.Response;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.register.NodeSettings;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.model.NodeState;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Nodes in Consul's API: agents, their checks and metadata, external nodes, and the service of the servers. */
class NodesTest {
    private static final String OTHER = "rollcall/agents/-/n3/1";

    private final ConsulFixture agent = new ConsulFixture();

    @AfterEach
    void close() {
        agent.close();
    }

    private void put(String path, String body) {
        Response response = agent.put(path, body.replace('\'', '"'));
        assertEquals(200, response.status(), () -> response.body().toString());
    }

    private static List<String> states(JsonArray checks) {
        return checks.stream()
                .map(JsonObject.class::cast)
                .map(check ->
                        check.getString("Node") + " " + check.getString("CheckID") + " " + check.getString("Status"))
                .toList();
    }

    private List<String> checks(String path) {
        return states(agent.get(path).array());
    }

    private JsonObject first(String path) {
        return agent.get(path).array().getJsonObject(0);
    }

    private int passing(String service) {
        return agent.get("/v1/health/service/" + service + "?passing").array().size();
    }

    private Future<Response> waiting(String pathWithParameters) {
        Future<Response> response = agent.send(HttpMethod.GET, pathWithParameters, "");
        Await.until("the query waits", () -> agent.blockingQueries.waiting() == 1);
        return response;
    }

    private Future<Response> block(String path) {
        return waiting(path + "?index=" + agent.get(path).index());
    }

    private void startOtherAgent() {
        agent.write(new Put(
                OTHER,
                "{\"id\":\"n3\",\"address\":\"10.0.0.3\",\"started\":\"2020-01-01T00:00:00Z\",\"instances\":0}",
                0));
        agent.write(new Put(OTHER + "/alive", "", 0));
        Await.until("it is listed", () -> checks("/v1/health/node/N3").equals(List.of("n3 serfHealth passing")));
    }

    @Test
    void agentWithoutServicesIsListedAndBecomesCritical() {
        startOtherAgent();
        assertEquals(List.of("m1", "n1", "n3"), agent.filtered("/v1/agent/members", "Status == 1", "Name"));
        put("/v1/agent/force-leave/n3", "");
        Future<Response> alerts = block("/v1/health/state/critical");
        agent.write(new Delete(OTHER + "/alive"));
        assertEquals(
                List.of("n3 serfHealth critical"), states(Await.value(alerts).array()));
        assertEquals(List.of("n3"), agent.filtered("/v1/agent/members", "Status == 4", "Name"));
        put("/v1/agent/force-leave/n3", "");
        Await.until("it is removed", () -> checks("/v1/health/state/critical").isEmpty());
        assertEquals(404, agent.put("/v1/agent/force-leave/n3", "").status());
    }

    @Test
    void recordsThatAreNoNodesAreLeftOut() {
        for (String value : List.of(
                "",
                "[]",
                "{\"name\":\"x\",\"address\":7}",
                "{\"name\":\"x\",\"address\":\"\",\"state\":\"{\\\"meta\\\":1}\"}")) {
            agent.write(new Put("rollcall/nodes/x", value, 0));
            agent.write(new Put("rollcall/agents/-/x/1", value, 0));
        }
        startOtherAgent();
        assertEquals(List.of("m1", "n1", "n3"), agent.filtered("/v1/catalog/nodes", "", "Node"));
    }

    @Test
    void checkOfTheNodeCountsForAllItsServices() {
        put("/v1/agent/service/register", "{'Name':'web','Port':80}");
        put("/v1/agent/check/register", "{'Name':'disk','TTL':'1h','Status':'passing','Notes':'of /var'}");
        assertEquals(1, passing("web"));
        put("/v1/agent/check/fail/disk?note=full", "");
        assertEquals(0, passing("web"));
        assertEquals(
                List.of(),
                agent.registry.table().all().snapshot().service("web").endpoints());
        JsonArray checks = first("/v1/health/service/web").getJsonArray("Checks");
        assertEquals(
                List.of("n1 serfHealth passing", "n1 disk critical"),
                states(checks).subList(0, 2));
        assertEquals("full", checks.getJsonObject(1).getString("Output"));
        assertEquals(List.of("n1 disk critical"), checks("/v1/health/state/critical"));
        assertEquals(
                "of /var",
                agent.get("/v1/agent/checks").object().getJsonObject("disk").getString("Notes"));
        assertEquals(503, agent.get("/v1/agent/health/service/id/web").status());
        put("/v1/agent/service/register", "{'Name':'late','Port':80}");
        assertEquals(0, passing("late"));
        put("/v1/agent/check/deregister/disk", "");
        assertEquals(2, passing("web") + passing("late"));
        assertEquals(404, agent.put("/v1/agent/check/pass/disk", "").status());
    }

    @Test
    void checksOfTheNodeHaveLimits() {
        for (String body :
                List.of("{'Name':'_node_maintenance','TTL':'1h'}", "{'Name':'x','Args':['true'],'Interval':'1s'}")) {

            assertEquals(
                    400,
                    agent.put("/v1/agent/check/register", body.replace('\'', '"'))
                            .status(),
                    body);
        }
        for (int i = 0; i < NodeState.MAX_CHECKS; i++) {
            put("/v1/agent/check/register", "{'Name':'c" + i + "','TTL':'1h'}");
        }
        assertEquals(
                400,
                agent.put("/v1/agent/check/register", "{\"Name\":\"more\",\"TTL\":\"1h\"}")
                        .status());
        put("/v1/agent/maintenance?enable=true", "");
        assertEquals(
                NodeState.MAX_CHECKS + 1, agent.get("/v1/agent/checks").object().size());
    }

    @Test
    void maintenanceOfAnAgentWithoutServicesEndsABlockingQuery() {
        Future<Response> checks = block("/v1/health/node/n1");
        put("/v1/agent/maintenance?enable=true&reason=kernel", "");
        JsonArray changed = Await.value(checks).array();
        assertEquals(List.of("n1 serfHealth passing", "n1 _node_maintenance critical"), states(changed));
        assertEquals("kernel", changed.getJsonObject(1).getString("Notes"));
        checks = block("/v1/health/node/n1");
        put("/v1/agent/maintenance?enable=false", "");
        assertEquals(1, Await.value(checks).array().size());
    }

    @Test
    void metadataOfTheAgentIsInEachList() {
        put("/v1/agent/service/register", "{'Name':'web','Port':80}");
        Await.value(agent.registry.services().node().configure(new NodeSettings("", Map.of("rack", "r1"), List.of())));
        Await.until(
                "the record has it",
                () -> agent.get("/v1/health/service/web?node-meta=rack:r1")
                                .array()
                                .size()
                        == 1);
        assertEquals(List.of("n1"), agent.filtered("/v1/catalog/nodes", "Meta.rack == r1", "Node"));
        assertEquals(
                "{\"web\":[]}",
                agent.get("/v1/catalog/services?node-meta=rack:r1").body().toString());
        assertEquals(
                "r1", agent.get("/v1/agent/self").object().getJsonObject("Meta").getString("rack"));
    }

    @Test
    void serversAreTheServiceConsul() {
        JsonObject server = first("/v1/health/service/consul?passing");
        assertEquals("10.0.0.1", server.getJsonObject("Node").getString("Address"));
        assertEquals(List.of("m1 serfHealth passing"), states(server.getJsonArray("Checks")));
        assertEquals(
                Set.of("consul"),
                agent.get("/v1/catalog/node/m1")
                        .object()
                        .getJsonObject("Services")
                        .fieldNames());
        assertEquals(List.of(), agent.registry.table().all().snapshot().services());
    }

    @Test
    void externalNodeOutlastsItsServicesAndChangesThem() {
        put("/v1/catalog/register", "{'Node':'rds','Address':'10.0.0.5','Service':{'Service':'db','Port':5432}}");
        put(
                "/v1/catalog/register",
                "{'Node':'rds','SkipNodeUpdate':true,'Service':{'Service':'replica','Address':'10.0.0.8'}}");
        put(
                "/v1/catalog/register",
                "{'Node':'RDS','Address':'10.0.0.6','NodeMeta':{'env':'prod'},'Check':{'Name':'ping','Status':'critical'}}");
        assertEquals(
                "10.0.0.6", first("/v1/catalog/service/db?node-meta=env:prod").getString("ServiceAddress"));
        assertEquals(
                "10.0.0.8",
                first("/v1/catalog/service/replica?node-meta=env:prod").getString("ServiceAddress"));
        assertEquals(
                List.of(),
                agent.registry.table().all().snapshot().service("replica").endpoints());
        assertEquals(List.of("RDS ping critical"), checks("/v1/health/state/critical"));
        put("/v1/catalog/deregister", "{'Node':'rds','CheckID':'ping'}");
        assertEquals(2, passing("db") + passing("replica"));
        put("/v1/catalog/deregister", "{'Node':'rds','ServiceID':'db'}");
        put("/v1/catalog/deregister", "{'Node':'rds','ServiceID':'replica'}");
        assertEquals(List.of("RDS"), agent.filtered("/v1/catalog/nodes", "Meta.env == prod", "Node"));
        assertEquals(List.of("m1", "n1"), agent.filtered("/v1/agent/members", "", "Name"));
        put("/v1/catalog/deregister", "{'Node':'rds'}");
        assertEquals("null", agent.get("/v1/catalog/node/rds").body().toString());
    }

    @Test
    void passingCheckHasItsFirstOutputAndLaterOnesWriteNothing() {
        put("/v1/agent/service/register", "{'Name':'web','Check':{'TTL':'1h','Status':'passing'}}");
        put("/v1/agent/check/pass/service:web?note=fine", "");
        long index = agent.get("/v1/health/checks/web").index();
        put("/v1/agent/check/pass/service:web?note=later", "");
        assertEquals("fine", first("/v1/health/checks/web").getString("Output"));
        assertEquals(index, agent.get("/v1/health/checks/web").index());
        put("/v1/agent/check/warn/service:web?note=slow", "");
        assertEquals("slow", first("/v1/health/checks/web").getString("Output"));
    }

    @Test
    void queryWithTheHashOfAServiceWaitsForItsChange() {
        put("/v1/agent/service/register", "{'Name':'web','Port':80,'Check':{'TTL':'1h'}}");
        Response first = agent.get("/v1/agent/service/web");
        String hash = first.object().getString("ContentHash");
        assertEquals(hash, first.headers().get("X-Consul-ContentHash"));
        Future<Response> changed = waiting("/v1/agent/service/web?hash=" + hash);
        put("/v1/agent/check/pass/service:web", "");
        put("/v1/agent/service/register", "{'Name':'web','Port':81}");
        assertEquals(81, Await.value(changed).object().getInteger("Port"));
        Future<Response> gone = waiting(
                "/v1/agent/service/web?hash=" + changed.result().object().getString("ContentHash"));
        put("/v1/agent/service/deregister/web", "");
        assertEquals(404, Await.value(gone).status());
    }
}
