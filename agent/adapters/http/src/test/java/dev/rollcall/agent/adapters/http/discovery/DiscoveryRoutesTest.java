package dev.rollcall.agent.adapters.http.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.http.discovery.DiscoveryFixture.Response;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.Status;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DiscoveryRoutesTest {
    private final DiscoveryFixture agent = new DiscoveryFixture();

    @AfterEach
    void close() {
        agent.close();
    }

    @Test
    void listsServicesWithCounts() {
        agent.start().put("orders", "o1", Status.PASSING);
        agent.put("orders", "o2", Status.CRITICAL);
        JsonObject response = agent.get("/v1/services").json();
        long index = agent.registry.table().all().snapshot().index();
        assertEquals(index, response.getLong("index"));
        assertEquals(
                new JsonObject()
                        .put("name", "orders")
                        .put("index", index)
                        .put("endpoints", 1)
                        .put("instances", 2)
                        .put("statuses", new JsonObject().put("passing", 1).put("critical", 1))
                        .put("tags", JsonArray.of("v1")),
                response.getJsonArray("services").getJsonObject(0));
        assertEquals(
                "payments", response.getJsonArray("services").getJsonObject(1).getString("name"));
    }

    @Test
    void returnsEndpointsOrAllInstancesOfService() {
        agent.start().put("orders", "o1", Status.PASSING, Map.of("k", "v"));
        agent.put("orders", "o2", Status.CRITICAL);
        long index = agent.registry.table().all().snapshot().service("orders").index();
        Response endpoints = agent.get("/v1/services/orders");
        assertEquals(
                "{\"service\":\"orders\",\"index\":" + index + ",\"endpoints\":[{\"service\":\"orders\",\"id\":\"o1\","
                        + "\"address\":\"10.0.0.7\",\"port\":8080,\"status\":\"passing\",\"zone\":\"a\","
                        + "\"tags\":[\"v1\"],\"meta\":{\"k\":\"v\"},\"weight\":100}]}",
                endpoints.body().toString());
        assertEquals("application/json", endpoints.headers().get("content-type"));
        assertNotNull(endpoints.headers().get("age"));
        JsonObject all = agent.get("/v1/services/orders?all=true").json();
        assertEquals(2, all.getJsonArray("instances").size());
        assertEquals(
                new JsonObject().put("id", "x").put("epoch", 1),
                all.getJsonArray("instances").getJsonObject(1).getJsonObject("agent"));
        assertFalse(all.containsKey("endpoints"));
    }

    @Test
    void listsInstancesOfAllServices() {
        agent.start().put("orders", "o1", Status.PASSING);
        agent.put("orders", "o2", Status.CRITICAL);
        Response all = agent.get("/v1/instances");
        assertEquals(List.of("o1", "o2", "payments-1"), ids(all));
        assertEquals(agent.registry.table().all().snapshot().index(), all.json().getLong("index"));
        assertNotNull(all.headers().get("age"));
        assertEquals("application/json", all.headers().get("content-type"));
        Response head = agent.send(HttpMethod.HEAD, "/v1/instances", Map.of(), Buffer.buffer());
        assertEquals(200, head.status());
        assertEquals(0, head.body().length());
    }

    @Test
    void selectsSubsets() {
        agent.start().put("orders", "o1", Status.PASSING, Map.of("k", "v"));
        agent.put("orders", "o2", Status.PASSING);
        for (String path : List.of(
                "services/v1.orders?all=true&meta=k=v",
                "services/orders%3Fmeta=k?all=true",
                "instances?zone=a&meta=k")) {
            assertEquals(List.of("o1"), ids(agent.get("/v1/" + path)), path);
        }
        assertEquals(List.of(), ids(agent.get("/v1/services/v2.orders?all=true")));
    }

    @Test
    void filterDoesNotChangeTheShareOfAnInstance() {
        agent.start().put("orders", "o1", Status.PASSING);
        agent.put("orders", "o2", Status.PASSING);
        for (String path : List.of("/v1/instances?", "/v1/services/orders?all=true&")) {
            JsonArray found = agent.get(path + "filter=id==o1").json().getJsonArray("instances");
            assertEquals(50.0, found.getJsonObject(0).getDouble("share"), path);
        }
    }

    @Test
    void listsTargetsForPrometheus() {
        agent.start().put("orders", "o1", Status.CRITICAL, Map.of("team.name", "a"));
        Response response = agent.get("/v1/prometheus/targets");
        assertEquals("application/json", response.headers().get("content-type"));
        JsonArray targets = new JsonArray(response.body());
        assertEquals(2, targets.size());
        JsonObject labels = targets.getJsonObject(0).getJsonObject("labels");
        assertEquals(1, targets.getJsonObject(0).getJsonArray("targets").size());
        assertEquals("orders", labels.getString("__meta_rollcall_service"));
        assertEquals("critical", labels.getString("__meta_rollcall_status"));
        assertEquals("a", labels.getString("__meta_rollcall_meta_team_name"));
        assertEquals(
                "[]",
                agent.get("/v1/prometheus/targets?filter=service+%3D%3D+none")
                        .body()
                        .toString());
    }

    @Test
    void sendsLongListInChunks() {
        agent.start();
        for (int i = 0; i < 60; i++) {
            agent.put("long", "i" + i, Status.PASSING, Map.of("text", "x".repeat(4_000)));
        }
        Response response = agent.get("/v1/instances");
        assertEquals("chunked", response.headers().get("transfer-encoding"));
        assertEquals(61, ids(response).size());
    }

    /** Each list is larger than the buffers of its connection. */
    @Test
    void limitsConcurrentInstanceLists() throws IOException {
        agent.start();
        for (int i = 0; i < 64; i++) {
            agent.put("long", "i" + i, Status.PASSING, Map.of("text", "\u4e16".repeat(60_000)));
        }
        List<Socket> silent = new ArrayList<>();
        try {
            for (int i = 1; i <= DiscoveryFixture.MAX_LISTS; i++) {
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), agent.server.actualPort());
                silent.add(socket);
                socket.getOutputStream()
                        .write("GET /v1/instances HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                int open = i;
                Await.until("the list is being sent", () -> agent.routes.openLists() == open);
            }
            problem(503, agent.get("/v1/instances"));
            assertNull(agent.get("/v1/instances").headers().get("age"));
            assertEquals(200, agent.get("/v1/services").status());
        } finally {
            for (Socket socket : silent) {
                socket.close();
            }
        }
        Await.until("all transfers are aborted", () -> agent.routes.openLists() == 0);
        assertEquals(65, ids(agent.get("/v1/instances")).size());
    }

    @Test
    void filtersInstancesAndServices() {
        agent.start().put("orders", "o1", Status.PASSING, Map.of("k", "v"));
        agent.put("orders", "o2", Status.CRITICAL);
        assertEquals(List.of("o2"), ids(agent.get("/v1/instances?filter=status+%3D%3D+critical")));
        assertEquals(List.of("o1", "o2", "payments-1"), ids(agent.get("/v1/instances?filter=")));
        JsonArray services =
                agent.get("/v1/services?filter=meta.k+%3D%3D+v").json().getJsonArray("services");
        assertEquals(1, services.size());
        assertEquals(1, services.getJsonObject(0).getInteger("instances"));
        String none = "/v1/services/orders?filter=status+%3D%3D+critical";
        assertEquals(new JsonArray(), agent.get(none).json().getJsonArray("endpoints"));
        assertEquals(List.of("o2"), ids(agent.get(none + "&all=true")));
        String detail =
                problem(400, agent.get("/v1/instances?filter=zone+%3D")).json().getString("detail");
        assertEquals("filter, character 6: '=' is not an operator: use == or !=", detail);
        Map<String, String> stream = Map.of("Accept", "text/event-stream");
        problem(400, agent.send(HttpMethod.GET, none, stream, Buffer.buffer()));
    }

    @Test
    void rejectsFiltersIfCatalogIsDisabled() {
        try (DiscoveryFixture other = new DiscoveryFixture(false)) {
            other.start();
            assertEquals(1, ids(other.get("/v1/instances")).size());
            String detail =
                    problem(501, other.get("/v1/instances?filter=x")).json().getString("detail");
            assertTrue(detail.contains("--catalog=off"), detail);
            assertEquals(
                    "off",
                    other.get("/v1/agent").json().getJsonObject("catalog").getString("state"));
        }
    }

    private static List<String> ids(Response response) {
        return response.json().getJsonArray("instances").stream()
                .map(instance -> ((JsonObject) instance).getString("id"))
                .toList();
    }

    @Test
    void returnsEmptyListForUnknownServiceAndRejectsInvalidName() {
        agent.start();
        Response unknown = agent.get("/v1/services/unknown");
        assertEquals(200, unknown.status());
        assertEquals(new JsonArray(), unknown.json().getJsonArray("endpoints"));
        assertEquals(new JsonArray(), agent.get("/v1/services/Un_Known").json().getJsonArray("endpoints"));
        problem(400, agent.get("/v1/services/" + "x".repeat(513)));
        problem(400, agent.get("/v1/services/orders?all=yes"));
    }

    @Test
    void isUnavailableBeforeFirstList() {
        for (String path :
                new String[] {"/v1/services", "/v1/services/orders", "/v1/instances", "/resolve?name=orders"}) {
            assertEquals("1", problem(503, agent.get(path)).headers().get("retry-after"));
        }
        assertEquals(200, agent.get("/v1/agent").status());
    }

    @Test
    void returnsLocalServicesWithTheirChecks() {
        agent.start().upstream = "10.0.0.1:2379";
        Await.until("the check has run", () -> !check().getString("output").equals("not checked yet"));
        JsonObject response = agent.get("/v1/agent").json();
        assertEquals("n1", response.getString("id"));
        assertEquals("client", response.getString("role"));
        assertEquals("10.0.0.1:2379", response.getString("upstream"));
        JsonObject service = response.getJsonArray("services").getJsonObject(0);
        assertEquals("payments-1", service.getString("id"));
        assertEquals("starting", service.getString("status"));
        assertEquals("registered", service.getString("state"));
        assertTrue(Long.parseUnsignedLong(service.getString("leaseId"), 16) != 0);
        assertEquals(10, service.getInteger("ttl"));
        assertTrue(service.getInteger("ttlRemaining") <= 10);
        JsonObject check = check();
        assertEquals("tcp", check.getString("type"));
        assertEquals("127.0.0.1:1", check.getString("target"));
        assertEquals("starting", check.getString("status"));
        assertEquals("connection refused", check.getString("output"));
        assertNotNull(check.getInstant("since"));
    }

    private JsonObject check() {
        return agent.get("/v1/agent")
                .json()
                .getJsonArray("services")
                .getJsonObject(0)
                .getJsonArray("checks")
                .getJsonObject(0);
    }

    @Test
    void drainsAndUndrains() {
        agent.start();
        JsonObject drained = agent.post("/v1/agent/drain?wait=true", "{\"service\":\"payments\"}")
                .json()
                .getJsonArray("services")
                .getJsonObject(0);
        assertEquals(
                new JsonObject()
                        .put("service", "payments")
                        .put("id", "payments-1")
                        .put("status", "draining")
                        .put("state", "registered"),
                drained);
        assertEquals("draining", ownStatus());
        assertEquals(200, agent.post("/v1/agent/drain", "{\"undo\":true}").status());
        Await.until("draining is cancelled", () -> ownStatus().equals("starting"));
        assertEquals(200, agent.post("/v1/agent/drain", "").status());
        Await.until("draining", () -> ownStatus().equals("draining"));
    }

    private String ownStatus() {
        return agent.registry
                .table()
                .all()
                .snapshot()
                .service("payments")
                .instances()
                .get(0)
                .status()
                .text();
    }

    @Test
    void rejectsInvalidDrainRequests() {
        agent.start();
        problem(404, agent.post("/v1/agent/drain", "{\"service\":\"orders\"}"));
        problem(400, agent.post("/v1/agent/drain", "{"));
        problem(400, agent.post("/v1/agent/drain", "[]"));
        problem(400, agent.post("/v1/agent/drain", "{\"servcie\":\"payments\"}"));
        problem(400, agent.post("/v1/agent/drain", "{\"service\":null}"));
        problem(400, agent.post("/v1/agent/drain", "{\"undo\":\"yes\"}"));
        problem(400, agent.post("/v1/agent/drain?wait=1", "{}"));
        problem(413, agent.post("/v1/agent/drain", " ".repeat(AgentHandlers.MAX_BODY_BYTES + 1)));
        Map<String, String> otherOrigin = Map.of("Origin", "http://evil.example");
        problem(403, agent.send(HttpMethod.POST, "/v1/agent/drain", otherOrigin, Buffer.buffer()));
        assertEquals("starting", ownStatus());
        Map<String, String> sameOrigin = Map.of("Origin", "http://127.0.0.1:" + agent.server.actualPort());
        assertEquals(
                200,
                agent.send(HttpMethod.POST, "/v1/agent/drain", sameOrigin, Buffer.buffer())
                        .status());
    }

    @Test
    void resolvesShortNamesThatLookComplete() {
        agent.start().put("orders", "o1", Status.PASSING);
        agent.put("rollcall", "r1", Status.PASSING);
        for (String name : new String[] {"orders.", "o1.orders.", "rollcall", "r1.rollcall"}) {
            assertEquals(
                    1,
                    agent.get("/resolve?name=" + name)
                            .json()
                            .getJsonArray("Answer")
                            .size(),
                    name);
        }
        assertEquals(0, agent.get("/resolve?name=orders.&type=AAAA").json().getInteger("Status"));
        assertEquals(5, agent.get("/resolve?name=example.org.").json().getInteger("Status"));
    }

    @Test
    void resolvesNames() {
        agent.start().put("orders", "o1", Status.PASSING);
        JsonObject srv = agent.get("/resolve?name=orders&type=SRV").json();
        assertEquals(0, srv.getInteger("Status"));
        assertEquals(
                "0 100 8080 o1.orders.0a000007.addr.rollcall.",
                srv.getJsonArray("Answer").getJsonObject(0).getString("data"));
        assertEquals("10.0.0.7", srv.getJsonArray("Additional").getJsonObject(0).getString("data"));
        assertEquals(3, agent.get("/resolve?name=unknown").json().getInteger("Status"));
        problem(400, agent.get("/resolve"));
        problem(400, agent.get("/resolve?name=orders&type=MX"));
    }

    @Test
    void showsProtectedServiceAndConfirmsItsLosses() {
        agent.start();
        agent.registerWithLease("orders", "o1", "o2", "o3");
        agent.revokeLease();
        Await.until(
                "the service is protected",
                () -> agent.get("/v1/services/orders").json().getBoolean("protected", false));
        JsonObject service =
                agent.get("/v1/services").json().getJsonArray("services").getJsonObject(0);
        assertEquals("orders", service.getString("name"));
        assertEquals(3, service.getInteger("endpoints"));
        assertEquals(3, service.getInteger("suspects"));
        assertEquals(true, service.getBoolean("protected"));
        assertEquals(
                "suspect",
                agent.get("/v1/services/orders")
                        .json()
                        .getJsonArray("endpoints")
                        .getJsonObject(2)
                        .getString("status"));

        String confirm = "/v1/services/orders/confirm";
        assertEquals("POST", problem(405, agent.get(confirm)).headers().get("allow"));
        problem(400, agent.post("/v1/services/" + "x".repeat(513) + "/confirm", ""));
        problem(403, agent.send(HttpMethod.POST, confirm, Map.of("Origin", "http://other.example"), Buffer.buffer()));
        agent.storeUnavailable(true);
        problem(503, agent.post(confirm, ""));
        agent.storeUnavailable(false);
        Await.until("the loss is confirmed", () -> agent.post(confirm, "").status() == 200);
        assertEquals(
                new JsonObject("{\"service\":\"orders\",\"endpoints\":[]}")
                        .put("reason", "not-registered")
                        .put("message", "the service is not registered"),
                without(agent.get("/v1/services/orders")));
    }

    private static JsonObject without(Response response) {
        JsonObject body = response.json();
        body.remove("index");
        return body;
    }

    @Test
    void limitsBodiesOfUnknownLength() {
        agent.start();
        Map<String, String> likeCurl =
                Map.of("Content-Type", "application/x-www-form-urlencoded", "Transfer-Encoding", "chunked");
        Buffer large = Buffer.buffer("x".repeat(300_000));
        assertEquals(
                413,
                agent.send(HttpMethod.POST, "/v1/agent/drain", likeCurl, large).status());
    }

    @Test
    void rejectsOtherMethods() {
        agent.start();
        Response response = problem(405, agent.post("/v1/services", ""));
        assertEquals("GET, HEAD", response.headers().get("allow"));
        assertEquals(
                "POST", problem(405, agent.get("/v1/agent/drain")).headers().get("allow"));
        Response head = agent.send(HttpMethod.HEAD, "/v1/services", Map.of(), Buffer.buffer());
        assertEquals(200, head.status());
        assertEquals(0, head.body().length());
        assertNull(agent.get("/v1/services").headers().get("access-control-allow-origin"));
    }

    private static Response problem(int status, Response response) {
        assertEquals(status, response.status(), response.body().toString());
        assertEquals("application/problem+json", response.headers().get("content-type"));
        assertEquals(status, response.json().getInteger("status"));
        assertFalse(response.json().getString("detail").isEmpty());
        return response;
    }

    @Test
    void bodyThatCurlDeclaresAsFormIsReadAsJson() {
        Map<String, String> form = Map.of("Content-Type", "application/x-www-form-urlencoded");
        agent.start();
        Buffer large = Buffer.buffer("{\"undo\":true" + " ".repeat(10_000) + "}");
        assertEquals(
                200, agent.send(HttpMethod.POST, "/v1/agent/drain", form, large).status());
        Buffer percent = Buffer.buffer("{\"service\":\"50%\"}");
        assertEquals(
                404,
                agent.send(HttpMethod.POST, "/v1/agent/drain", form, percent).status());
        assertEquals(
                400,
                agent.send(HttpMethod.POST, "/v1/services/web/confirm", form, percent)
                        .status());
    }

    @Test
    void listsThatTheLimitInBytesHasCutSaySo() {
        agent.registry.table().withMaxBytes(20_000);
        agent.start().put("orders", "o1", Status.PASSING);
        agent.putLarge("orders", "o2");
        agent.putLarge("big", "b1");

        for (String path : List.of("/v1/services", "/v1/instances", "/v1/services/orders")) {
            assertEquals(true, agent.get(path).json().getBoolean("incomplete"), path);
        }
        assertEquals("true", agent.get("/v1/prometheus/targets").headers().get("X-Rollcall-Incomplete"));
        assertEquals(false, agent.get("/v1/services/payments").json().containsKey("incomplete"));
        problem(503, agent.get("/v1/services/big"));
    }
}
