package dev.rollcall.agent.adapters.consul.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.consul.http.ConsulFixture.Response;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.CheckSummary;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.Status;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ConsulRoutesTest {
    private final ConsulFixture agent = new ConsulFixture();

    @AfterEach
    void close() {
        agent.close();
    }

    @Test
    void recordCanNeitherClaimAnotherNameNorBreakTheTypesOfAList() {
        agent.put("orders", "o1", Status.PASSING, "v1");
        String claims = """
        {"name":"orders","weights":{"Passing":2.0,"warning":"x"},"taggedAddresses":{"a":{"Port":100.0,"address":7}}}""";
        agent.put(ConsulFixture.instance("shop", "s1", Status.PASSING, List.of("other"), Map.of())
                .withDetails(InstanceDetails.NONE.withAttributes(ServiceAttributes.NONE.withConsulExtension(claims))));

        JsonObject services = agent.get("/v1/catalog/services").body().toJsonObject();
        assertEquals(JsonArray.of("v1"), services.getJsonArray("orders"));
        JsonObject shop = agent.get("/v1/catalog/node/n2")
                .body()
                .toJsonObject()
                .getJsonObject("Services")
                .getJsonObject("s1");
        assertEquals("shop", shop.getString("Service"));
        assertEquals(
                "{\"Passing\":2,\"Warning\":2}", shop.getJsonObject("Weights").encode());
        assertEquals(
                "{\"Address\":\"\",\"Port\":100}",
                shop.getJsonObject("TaggedAddresses").getJsonObject("a").encode());
    }

    @Test
    void recordThatClaimsTheIdOfAnotherServiceDoesNotHideIt() {
        agent.put("orders", "o1", Status.PASSING);
        agent.put("shop", "o1", Status.PASSING);
        JsonObject services =
                agent.get("/v1/catalog/node/n2").body().toJsonObject().getJsonObject("Services");
        assertEquals(2, services.size());
    }

    @Test
    void returnsNodeServiceAndChecks() {
        agent.put(ConsulFixture.instance("orders", "o1", Status.PASSING, List.of("v1"), Map.of("k", "v"))
                .withDetails(InstanceDetails.NONE.withChecks(
                        List.of(new CheckSummary("service:o1", "", "http", Status.PASSING)))));
        Response response = agent.get("/v1/health/service/orders");
        long index = response.index();
        String expected =
                """
                [{"Node":{"ID":"%1$s","Node":"n2","Address":"10.0.0.7","Datacenter":"dc1",
                  "TaggedAddresses":{"lan":"10.0.0.7","wan":"10.0.0.7","lan_ipv4":"10.0.0.7","wan_ipv4":"10.0.0.7"},
                  "Meta":{"consul-network-segment":"","consul-version":"1.20.0"},"CreateIndex":%2$d,"ModifyIndex":%2$d},
                "Service":{"ID":"o1","Service":"orders","Tags":["v1"],"Address":"10.0.0.7","TaggedAddresses":{
                "lan_ipv4":{"Address":"10.0.0.7","Port":8080},"wan_ipv4":{"Address":"10.0.0.7","Port":8080}},
                  "Meta":{"k":"v"},"Port":8080,"Weights":{"Passing":1,"Warning":1},"EnableTagOverride":false,
                  "Proxy":{"Mode":"","MeshGateway":{},"Expose":{}},"Connect":{},"PeerName":"",
                  "CreateIndex":%2$d,"ModifyIndex":%2$d},
                "Checks":[{"Node":"n2","CheckID":"serfHealth","Name":"Serf Health Status","Status":"passing","Notes":"",
                  "Output":"Agent alive and reachable","ServiceID":"","ServiceName":"","ServiceTags":[],"Type":"",
                  "Interval":"","Timeout":"","ExposedPort":0,"Definition":{},"CreateIndex":%2$d,"ModifyIndex":%2$d},
                  {"Node":"n2","CheckID":"service:o1","Name":"Service 'orders' check","Status":"passing",
                  "Notes":"","Output":"","ServiceID":"o1","ServiceName":"orders","ServiceTags":["v1"],"Type":"http",
                  "Interval":"","Timeout":"","ExposedPort":0,"Definition":{},"CreateIndex":%2$d,"ModifyIndex":%2$d}]}]
                """.formatted(UUID.nameUUIDFromBytes("rollcall node n2".getBytes(StandardCharsets.UTF_8)), index);
        assertEquals(new JsonArray(expected), response.array());
        assertEquals("application/json", response.headers().get("Content-Type"));
        assertEquals("true", response.headers().get("X-Consul-KnownLeader"));
        assertEquals("0", response.headers().get("X-Consul-LastContact"));
        assertEquals("leader", response.headers().get("X-Consul-Effective-Consistency"));
    }

    @Test
    void returnsOriginalNamesAndIds() {
        InstanceDetails details = InstanceDetails.NONE.withAttributes(ServiceAttributes.NONE.withConsulExtension(
                "{\"name\":\"My_App\",\"id\":\"My_App:8080\",\"weights\":{\"Passing\":5,\"Warning\":2}}"));
        agent.put(ConsulFixture.instance(Labels.of("My_App"), "x", Status.PASSING, List.of(), Map.of())
                .withDetails(details));
        JsonObject service = agent.get("/v1/catalog/service/my_app").array().getJsonObject(0);
        assertEquals("My_App", service.getString("ServiceName"));
        assertEquals("My_App:8080", service.getString("ServiceID"));
        assertEquals(5, service.getJsonObject("ServiceWeights").getInteger("Passing"));
        assertEquals(
                "{\"consul\":[],\"My_App\":[]}",
                agent.get("/v1/catalog/services").body().toString());
    }

    @Test
    void toleratesUnexpectedAttributes() {
        for (String consul : List.of("{\"name\":7,\"region\":[]}", "{}")) {
            agent.put(ConsulFixture.instance("orders", "o1", Status.PASSING, List.of(), Map.of())
                    .withDetails(
                            InstanceDetails.NONE.withAttributes(ServiceAttributes.NONE.withConsulExtension(consul))));
            assertEquals(List.of("o1"), agent.filtered("/v1/health/service/orders", "", ""));
        }
    }

    @Test
    void mapsStatusToChecks() {
        agent.put("orders", "critical", Status.CRITICAL);
        agent.put("orders", "draining", Status.DRAINING);
        agent.put("orders", "passing", Status.PASSING);
        agent.put("orders", "starting", Status.STARTING);
        agent.put("orders", "warning", Status.WARNING);
        assertEquals(
                List.of("passing"),
                agent.filtered(
                        "/v1/health/service/orders", "Checks.Status != critical and Checks.Status != warning", ""));
        JsonArray passing = agent.get("/v1/health/service/orders?passing").array();
        assertEquals(1, passing.size());
        assertEquals(
                5, agent.get("/v1/health/service/orders?passing=false").array().size());
        assertEquals(400, agent.get("/v1/health/service/orders?passing=yes").status());
        assertEquals(
                List.of("service:critical", "_service_maintenance:draining", "service:starting"),
                agent.filtered("/v1/health/state/critical", "", "CheckID"));
        assertEquals(5 + 3, agent.get("/v1/health/state/any").array().size());
        assertEquals(5, agent.get("/v1/health/checks/orders").array().size());
        assertEquals(5 + 1, agent.get("/v1/health/node/n2").array().size());
        assertEquals(400, agent.get("/v1/health/state/good").status());
    }

    @Test
    void selectsByTagsInAnyCase() {
        agent.put("orders", "o1", Status.PASSING, "Blue", "v1");
        agent.put("orders", "o2", Status.PASSING, "blue");
        assertEquals(2, agent.get("/v1/health/service/orders?tag=BLUE").array().size());
        assertEquals(
                1,
                agent.get("/v1/health/service/orders?tag=blue&tag=v1").array().size());
        assertEquals(1, agent.get("/v1/catalog/service/orders?tag=v1").array().size());
        assertEquals(
                "[]",
                agent.get("/v1/health/service/orders?node-meta=a:b").body().toString());
    }

    @Test
    void filtersWithConsulSelectors() {
        agent.put("orders", "o1", Status.PASSING, "blue");
        agent.put("orders", "o2", Status.CRITICAL);
        String health = "/v1/health/service/orders";
        Map.of(
                        "Service.ID == o1", List.of("o1"),
                        "Service.Meta.version == \"2\"", List.of("o1", "o2"),
                        "Service.Meta.other == \"\"", List.of(),
                        "Service.Meta.other != x", List.of("o1", "o2"),
                        "\"blue\" in Service.Tags", List.of("o1"),
                        "Service.Tags is empty", List.of("o2"),
                        "Node.Datacenter == dc1 and not Checks.Status == critical", List.of("o1"),
                        "Checks.CheckID == serfHealth and Checks.Status != passing", List.of("o2"),
                        "Service.Port == 8080 and Checks.Status == passing", List.of("o1"),
                        "Service.Kind == \"\"", List.of("o1", "o2"))
                .forEach((filter, ids) -> assertEquals(ids, agent.filtered(health, filter, ""), filter));
        assertEquals(
                List.of("o1"), agent.filtered("/v1/catalog/service/orders", "ServiceTags contains blue", "ServiceID"));
        assertEquals(
                List.of("o1"), agent.filtered("/v1/catalog/service/orders", "ServiceID matches \"1$\"", "ServiceID"));
        assertEquals(List.of("n2"), agent.filtered("/v1/catalog/nodes", "Node == n2", "Node"));
        assertEquals(List.of("service:o2"), agent.filtered("/v1/health/state/any", "Status == critical", "CheckID"));
        Response services = agent.get("/v1/catalog/services?filter=ServiceTags+contains+blue");
        assertEquals("{\"orders\":[\"blue\"]}", services.body().toString());
    }

    @Test
    void rejectsInvalidFilters() {
        for (String filter :
                List.of("Service.Color==red", "Service.Tags==x", "Service.Port==x", "Service.Meta.a.b==x")) {
            Response response = agent.get("/v1/health/service/orders?filter=" + filter);
            assertEquals(400, response.status(), filter);
            assertTrue(response.body().toString().startsWith("filter, character "), response.body()::toString);
        }
    }

    @Test
    void listsNodesWithTheirServices() {
        agent.put("orders", "o1", Status.PASSING);
        assertEquals(List.of("m1", "n1", "n2"), agent.filtered("/v1/catalog/nodes", "", "Node"));
        JsonObject node = agent.get("/v1/catalog/node/n2").object();
        assertEquals("10.0.0.7", node.getJsonObject("Node").getString("Address"));
        assertEquals(
                "orders", node.getJsonObject("Services").getJsonObject("o1").getString("Service"));
        assertEquals("null", agent.get("/v1/catalog/node/unknown").body().toString());
        assertEquals("[\"dc1\"]", agent.get("/v1/catalog/datacenters").body().toString());
    }

    @Test
    void describesClusterAndAgent() {
        assertEquals("\"10.0.0.1:2380\"", agent.get("/v1/status/leader").body().toString());
        assertEquals("[\"10.0.0.1:2380\"]", agent.get("/v1/status/peers").body().toString());
        JsonObject config = agent.get("/v1/agent/self").object().getJsonObject("Config");
        assertEquals("dc1", config.getString("Datacenter"));
        assertEquals("n1", config.getString("NodeName"));
        assertEquals(2, agent.get("/v1/agent/members").array().size());
    }

    @Test
    void rejectsInvalidAndUnsupportedRequests() {
        assertEquals(500, agent.get("/v1/catalog/services?dc=other").status());
        assertEquals(500, agent.get("/v1/status/leader?dc=other").status());
        assertEquals(
                200, agent.get("/v1/catalog/services?dc=dc1&stale&near=_agent").status());
        assertEquals(400, agent.get("/v1/catalog/services?index=x").status());
        assertEquals(400, agent.get("/v1/catalog/services?index=1&wait=x").status());
        for (String path : List.of("/v1/acl/tokens", "/v1/query", "/v1/event/list", "/v1/health/connect/web")) {
            Response response = agent.get(path);
            assertEquals(404, response.status(), path);
            assertTrue(response.body().toString().contains("not supported"), path);
        }
        Response method = Await.value(agent.send(HttpMethod.POST, "/v1/catalog/services", ""));
        assertEquals(405, method.status());
        assertEquals("OPTIONS,GET", method.headers().get("Allow"));
    }

    @Test
    void listsThatTheLimitInBytesHasCutSaySo() {
        try (ConsulFixture small = new ConsulFixture()) {
            small.put("web", "w1", Status.PASSING);
            small.registry.table().withMaxBytes(5_000);
            String large = "{\"Name\":\"big\",\"Tags\":[\"" + "x".repeat(10_000) + "\"]}";
            assertEquals(200, small.put("/v1/agent/service/register", large).status());
            Await.until(
                    "big is left out", () -> small.get("/v1/health/service/big").status() == 503);

            assertEquals("true", small.get("/v1/catalog/services").headers().get("X-Rollcall-Incomplete"));
            assertEquals(false, small.get("/v1/health/service/web").headers().contains("X-Rollcall-Incomplete"));
        }
    }
}
