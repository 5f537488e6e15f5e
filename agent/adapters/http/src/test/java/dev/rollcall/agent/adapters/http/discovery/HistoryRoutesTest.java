package dev.rollcall.agent.adapters.http.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.http.history.HistoryRoutes;
import dev.rollcall.agent.discovery.access.TestGate;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.fixture.Tables;
import dev.rollcall.registry.core.history.History;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HistoryRoutesTest {
    private final Vertx vertx = Vertx.vertx();
    private final InMemoryKeyValue store = new InMemoryKeyValue(vertx);
    private final EndpointTable table = Tables.unprotected(vertx, store);
    private final History history = new History(new VertxEventLoop(vertx), store, "n1", true, table.all());
    private final HttpServer server = vertx.createHttpServer();
    private final HttpClient client = HttpClient.newHttpClient();

    @BeforeEach
    void start() {
        Router router = Router.router(vertx);
        new HistoryRoutes(history.reader(), TestGate.of(vertx, new MemoryBackend())).mountOn(router);
        Await.value(server.requestHandler(router).listen(0, "127.0.0.1"));
        table.start();
        history.start();
    }

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void returnsEventsInPages() throws Exception {
        Instant begin = Instant.now();
        Records.put(store, "orders", "o1", Status.PASSING);
        Await.until("the recorder has started", () -> events("/v1/history").size() == 1);
        Records.put(store, "orders", "o1", Status.CRITICAL);
        Records.put(store, "orders", "o2", Status.PASSING);
        Records.put(store, "billing", "b1", Status.PASSING);
        Await.until("all are recorded", () -> events("/v1/history").size() == 4);

        JsonObject page = get(200, "/v1/services/orders/history?limit=2");
        assertEquals("orders", page.getString("service"));
        JsonObject critical = page.getJsonArray("events").getJsonObject(1);
        Instant time = Instant.parse(critical.getString("time"));
        assertFalse(time.isBefore(begin.minusMillis(1)) || time.isAfter(Instant.now()), time::toString);
        critical.remove("time");
        critical.remove("revision");
        assertEquals(
                new JsonObject()
                        .put("instance", "o1")
                        .put("address", "10.0.0.7:8080")
                        .put("event", "critical")
                        .put("status", "critical")
                        .put("agent", "agent-x")
                        .put("reason", ""),
                critical);
        JsonObject last = get(200, "/v1/services/orders/history?limit=2&before=" + page.getValue("next"));
        assertEquals(1, last.getJsonArray("events").size());
        assertFalse(last.containsKey("next"));

        assertEquals("billing", events("/v1/history").getJsonObject(0).getString("service"));
        assertEquals(1, events("/v1/services/orders/history?instance=o2").size());
        assertEquals(3, events("/v1/services/orders/history?since=1h").size());
        assertEquals(3, events("/v1/services/orders/history?since=" + begin).size());
        assertEquals(
                0,
                events("/v1/services/orders/history?until=" + begin.minusSeconds(1))
                        .size());
        assertEquals(0, events("/v1/services/unknown/history").size());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "services/orders/history?limit=0",
                "services/orders/history?limit=1001",
                "history?before=x",
                "history?since=yesterday",
                "history?since=99999999999999999999",
                "history?until=999999999999999999d",
                "history?instance="
            })
    void refusesInvalidRequests(String path) throws Exception {
        assertTrue(get(400, "/v1/" + path).getString("detail").length() > 20);
    }

    @Test
    void reportsUnavailableStore() throws Exception {
        store.down(true);
        assertEquals(503, get(503, "/v1/history").getInteger("status"));
        store.down(false);
        assertEquals(List.of(), events("/v1/history").getList());
    }

    private JsonArray events(String path) throws IOException, InterruptedException {
        return get(200, path).getJsonArray("events");
    }

    private JsonObject get(int status, String path) throws IOException, InterruptedException {
        HttpResponse<String> response = client.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.actualPort() + path))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        assertEquals(status, response.statusCode(), response.body());
        return new JsonObject(response.body());
    }
}
