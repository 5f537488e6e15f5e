package dev.rollcall.agent.adapters.consul.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.consul.http.ConsulFixture.Response;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RegistrationRoutesTest {
    private static final String TTL_SERVICE =
            "{\"ID\":\"My_App:8080\",\"Name\":\"My_App\",\"Port\":8080,\"Tags\":[\"a\"],\"Meta\":{\"k\":\"v\"},"
                    + "\"Check\":{\"TTL\":\"30s\"}}";

    private final ConsulFixture agent = new ConsulFixture();

    @AfterEach
    void close() {
        agent.close();
    }

    private void register(String body) {
        Response response = agent.put("/v1/agent/service/register", body);
        assertEquals(200, response.status(), response.body()::toString);
    }

    private void awaitPassing(String service, int count) {
        Await.until(
                count + " passing instances",
                () -> agent.get("/v1/health/service/" + service + "?passing")
                                .array()
                                .size()
                        == count);
    }

    private int passing(String service) {
        return agent.get("/v1/health/service/" + service + "?passing").array().size();
    }

    private String health(String id) {
        return agent.get("/v1/agent/health/service/id/" + id + "?format=text")
                .body()
                .toString();
    }

    @Test
    void registersServiceWithTtlCheck() {
        register(TTL_SERVICE);
        assertEquals("critical", health("My_App:8080"));
        assertEquals(503, agent.get("/v1/agent/health/service/name/my_app").status());
        assertEquals(
                200,
                agent.put("/v1/agent/check/pass/service:My_App:8080?note=fine", "")
                        .status());
        awaitPassing("My_App", 1);
        assertEquals("passing", health("My_App:8080"));
        JsonObject check = agent.get("/v1/agent/checks").object().getJsonObject("service:My_App:8080");
        assertEquals("fine", check.getString("Output"));
        assertEquals("ttl", check.getString("Type"));
        JsonObject service = agent.get("/v1/agent/service/My_App:8080").object();
        assertEquals("My_App", service.getString("Service"));
        assertEquals("dc1", service.getString("Datacenter"));
        assertEquals(
                200, agent.put("/v1/agent/check/warn/service:My_App:8080", "").status());
        assertEquals(429, agent.get("/v1/agent/health/service/id/My_App:8080").status());
        String update = "{\"Status\":\"critical\",\"Output\":\"down\"}";
        assertEquals(
                200,
                agent.put("/v1/agent/check/update/service:My_App:8080", update).status());
        assertEquals("critical", health("My_App:8080"));
        assertEquals(
                200, agent.put("/v1/agent/service/deregister/My_App:8080", "").status());
        Await.until(
                "the instance is gone",
                () -> agent.get("/v1/health/service/My_App").array().isEmpty());
        assertEquals(
                404, agent.put("/v1/agent/service/deregister/My_App:8080", "").status());
    }

    @Test
    void acceptsSnakeCaseAndSeveralChecks() {
        register(
                "{\"id\":\"w1\",\"name\":\"web\",\"port\":80,\"enable_tag_override\":true,"
                        + "\"tagged_addresses\":{\"wan\":{\"address\":\"1.2.3.4\",\"port\":81}},\"weights\":{\"passing\":3,\"warning\":1},"
                        + "\"checks\":[{\"ttl\":\"10s\",\"status\":\"passing\"},{\"check_id\":\"two\",\"ttl\":\"10s\",\"status\":\"passing\"}]}");
        awaitPassing("web", 1);
        JsonObject entry = agent.get("/v1/health/service/web").array().getJsonObject(0);
        JsonObject service = entry.getJsonObject("Service");
        assertTrue(service.getBoolean("EnableTagOverride"));
        assertEquals(
                new JsonObject("{\"wan\":{\"Address\":\"1.2.3.4\",\"Port\":81}}"),
                service.getJsonObject("TaggedAddresses"));
        assertEquals(3, service.getJsonObject("Weights").getInteger("Passing"));
        assertEquals(
                "service:w1:1", entry.getJsonArray("Checks").getJsonObject(1).getString("CheckID"));
        assertEquals("two", entry.getJsonArray("Checks").getJsonObject(2).getString("CheckID"));
        String replaced =
                "{\"ID\":\"w1\",\"Name\":\"web\",\"Port\":80,\"Checks\":[{\"CheckID\":\"two\",\"TTL\":\"10s\",\"Status\":\"passing\"}]}";
        register(replaced);
        assertEquals(2, agent.get("/v1/agent/checks").object().size());
        assertEquals(
                200,
                agent.put("/v1/agent/service/register?replace-existing-checks=true", replaced)
                        .status());
        assertEquals(1, agent.get("/v1/agent/checks").object().size());
    }

    @Test
    void serviceWithoutChecksIsPassing() {
        register("{\"Name\":\"web\",\"Port\":80}");
        assertEquals(1, passing("web"));
        assertEquals("passing", health("web"));
        assertEquals("{}", agent.get("/v1/agent/checks").body().toString());
    }

    @Test
    void serviceNeedsNoPort() {
        register("{\"Name\":\"batch\"}");
        assertEquals(1, passing("batch"));
        JsonObject service = agent.get("/v1/agent/service/batch").object();
        assertEquals("", service.getString("Address"));
        assertEquals(0, service.getInteger("Port"));
    }

    @Test
    void registersAnIdThatAnotherAgentUses() {
        agent.put("web", "web", Status.PASSING);
        register("{\"Name\":\"web\",\"Port\":80}");
        assertEquals(2, passing("web"));
        assertEquals(200, agent.put("/v1/agent/service/deregister/web", "").status());
        assertEquals(1, passing("web"));
    }

    @Test
    void clientsReadWhatTheyHaveWritten() {
        // The store is slower than the response would be.
        Promise<Void> granted = agent.backend.hold(EtcdMethod.LEASE_GRANT);
        agent.vertx.setTimer(100, elapsed -> granted.complete());
        register(TTL_SERVICE);
        assertEquals(1, agent.get("/v1/health/checks/My_App").array().size());
        String check = "service:My_App:8080";
        for (int i = 0; i < 10; i++) {
            agent.put("/v1/agent/check/pass/" + check, "");
            assertEquals(1, passing("My_App"));
            agent.put("/v1/agent/check/fail/" + check, "");
            assertEquals(0, passing("My_App"));
        }
        agent.put("/v1/agent/service/deregister/My_App:8080", "");
        assertEquals("{\"consul\":[]}", agent.get("/v1/catalog/services").body().toString());
    }

    @Test
    void acceptsSlashesInNamesAndIds() {
        register("{\"Name\":\"shop/web\",\"ID\":\"shop/web/1\",\"Port\":80,\"Check\":{\"TTL\":\"9s\"}}");
        assertEquals(
                200, agent.put("/v1/agent/check/pass/service:shop/web/1", "").status());
        assertEquals(1, passing("shop/web"));
        assertEquals(1, passing("shop%2Fweb"));
        assertEquals(
                200, agent.put("/v1/agent/service/deregister/shop/web/1", "").status());
        assertEquals(0, passing("shop/web"));
    }

    @Test
    void keepsLocality() {
        String locality = "{\"Region\":\"eu\",\"Zone\":\"eu-1\"}";
        register("{\"Name\":\"web\",\"Port\":80,\"Locality\":" + locality + "}");
        assertEquals(
                new JsonObject(locality),
                agent.get("/v1/agent/service/web").object().getJsonObject("Locality"));
        assertEquals(
                new JsonObject(locality),
                agent.get("/v1/catalog/service/web").array().getJsonObject(0).getJsonObject("ServiceLocality"));
    }

    @Test
    void sameIdWithOtherNameReplacesService() {
        register("{\"ID\":\"x\",\"Name\":\"web\",\"Port\":80}");
        awaitPassing("web", 1);
        register("{\"ID\":\"x\",\"Name\":\"api\",\"Port\":80}");
        awaitPassing("api", 1);
        awaitPassing("web", 0);
    }

    @Test
    void startsAndEndsMaintenance() {
        register("{\"Name\":\"web\",\"Port\":80}");
        awaitPassing("web", 1);
        assertEquals(
                200,
                agent.put("/v1/agent/service/maintenance/web?enable=true&reason=disk", "")
                        .status());
        awaitPassing("web", 0);
        assertEquals("maintenance", health("web"));
        JsonObject check = agent.get("/v1/agent/checks").object().getJsonObject("_service_maintenance:web");
        assertEquals("disk", check.getString("Notes"));
        assertEquals("maintenance", check.getString("Type"));
        assertEquals(
                200,
                agent.put("/v1/agent/service/maintenance/web?enable=false", "").status());
        awaitPassing("web", 1);
        assertEquals(200, agent.put("/v1/agent/maintenance?enable=true", "").status());
        awaitPassing("web", 0);
        assertEquals(400, agent.put("/v1/agent/service/maintenance/web", "").status());
    }

    @Test
    void addsAndRemovesChecks() {
        register("{\"Name\":\"web\",\"Port\":80}");
        String check = "{\"ID\":\"mem\",\"Name\":\"memory\",\"ServiceID\":\"web\",\"TTL\":\"30s\"}";
        assertEquals(200, agent.put("/v1/agent/check/register", check).status());
        assertEquals("critical", health("web"));
        assertEquals(200, agent.put("/v1/agent/check/deregister/mem", "").status());
        assertEquals("passing", health("web"));
        assertEquals(404, agent.put("/v1/agent/check/deregister/mem", "").status());
        assertEquals(404, agent.put("/v1/agent/check/pass/mem", "").status());
    }

    @Test
    void explainsInvalidDefinitions() {
        Map.of(
                        "{", "not a JSON object",
                        "{\"Port\":80}", "Missing service name",
                        "{\"Name\":\"web\",\"Port\":\"80\"}", "Port has to be a number",
                        "{\"Name\":\"web\",\"Port\":80.5}", "Port has to be a whole number",
                        "{\"Name\":\"web\",\"Port\":80,\"Check\":{\"TTL\":\"30\"}}", "invalid duration '30' of TTL",
                        "{\"Name\":\"web\",\"Port\":80,\"Kind\":\"connect-proxy\"}", "service mesh",
                        "{\"Name\":\"web\",\"Port\":80,\"Check\":{\"HTTP\":\"http://a/\"}}", "Interval",
                        "{\"Name\":\"web\",\"Port\":80,\"Check\":{\"UDP\":\"a:1\",\"Interval\":\"1s\"}}", "UDP")
                .forEach(this::assertRefused);
        assertRefused("{\"Name\":\"a\\ud800\",\"Port\":80}", "surrogate");
        assertRefused("{\"Name\":\"" + "x".repeat(513) + "\",\"Port\":80}", "longer than 512");
        assertEquals(
                413,
                agent.put("/v1/agent/service/register", " ".repeat(ConsulRoutes.MAX_BODY_BYTES + 1))
                        .status());
    }

    private void assertRefused(String body, String text) {
        Response response = agent.put("/v1/agent/service/register", body);
        assertEquals(400, response.status(), body);
        assertTrue(response.body().toString().contains(text), response.body()::toString);
    }

    @Test
    void rejectsOtherOrigins() {
        RequestOptions options = new RequestOptions()
                .setMethod(HttpMethod.PUT)
                .setHost("127.0.0.1")
                .setPort(agent.server.actualPort())
                .setURI("/v1/agent/maintenance?enable=true")
                .putHeader("Origin", "http://evil.example");
        assertEquals(403, Await.value(agent.send(options, Buffer.buffer())).status());
    }
}
