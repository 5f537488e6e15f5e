package dev.rollcall.agent.adapters.http.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.transport.http.Http2RequestCount;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.Status;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.Http2Settings;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class EventStreamTest {
    private final DiscoveryFixture agent = new DiscoveryFixture();

    @BeforeEach
    void start() {
        agent.start().put("orders", "o1", Status.PASSING);
    }

    @AfterEach
    void close() {
        agent.close();
    }

    /** Reads an event stream and records its events. */
    private static final class Reader {
        private final HttpClientResponse response;
        private final List<String> events = new CopyOnWriteArrayList<>();
        private String rest = "";

        Reader(HttpClientResponse response) {
            this.response = response;
            response.exceptionHandler(ignored -> {}).handler(this::take).resume();
        }

        private void take(Buffer chunk) {
            rest += chunk.toString();
            for (int end = rest.indexOf("\n\n"); end >= 0; end = rest.indexOf("\n\n")) {
                String block = rest.substring(0, end);
                rest = rest.substring(end + 2);
                if (!block.startsWith(":")) {
                    events.add(block);
                }
            }
        }

        String event(int number) {
            Await.until("event " + number, () -> events.size() > number);
            return events.get(number);
        }

        JsonObject data(int number) {
            return new JsonObject(event(number).lines().toList().get(2).substring("data: ".length()));
        }

        JsonObject last() {
            return data(events.size() - 1);
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = HttpVersion.class,
            names = {"HTTP_1_1", "HTTP_2"})
    void everyEventContainsWholeList(HttpVersion version) {
        Reader reader = open(version, "/v1/services/orders");
        assertEquals("text/event-stream", reader.response.getHeader("content-type"));
        long index = agent.registry.table().all().snapshot().service("orders").index();
        List<String> first = reader.event(0).lines().toList();
        assertEquals("event: endpoints", first.get(0));
        assertEquals("id: " + index, first.get(1));
        JsonObject data = reader.data(0);
        assertTrue((Boolean) data.remove("reset"));
        assertEquals(agent.get("/v1/services/orders").json(), data);
        agent.put("orders", "o2", Status.PASSING);
        assertEquals(2, reader.data(1).getJsonArray("endpoints").size());
        assertFalse(reader.data(1).getBoolean("reset"));
        agent.delete("orders", "o1");
        agent.delete("orders", "o2");
        Await.until(
                "the list is empty",
                () -> reader.last().getJsonArray("endpoints").isEmpty());
        assertEquals(
                agent.registry.table().all().snapshot().service("orders").index(),
                reader.last().getLong("index"));
    }

    @Test
    void emptyListSaysWhyInLookupsAndStreams() {
        Reader reader = open(HttpVersion.HTTP_1_1, "/v1/services/cart");
        assertEquals("not-registered", reader.data(0).getString("reason"));
        List<Status> statuses = List.of(Status.DRAINING, Status.STARTING, Status.CRITICAL, Status.PASSING);
        List<String> reasons = List.of("all-drained", "all-starting", "all-failing", "");
        for (int i = 0; i < statuses.size(); i++) {
            agent.put("cart", "c" + i, statuses.get(i));
            assertEquals(reasons.get(i), reader.data(i + 1).getString("reason", ""));
            assertEquals(reasons.get(i), agent.get("/v1/services/cart").json().getString("reason", ""));
            assertEquals(
                    reasons.get(i),
                    agent.get("/v1/services/cart?all=true").json().getString("reason", ""));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "ordrs, not-registered, orders",
        "ordrs:grpc, not-registered, orders",
        "v2.ordrs, not-registered, orders",
        "billing, not-registered, ''",
        "billing?tag=a, not-registered, ''",
        "v2.orders, no-such-subset, ''",
        "orders?zone=moon, no-such-subset, ''",
        "v2.orders:grpc, no-such-subset, ''",
        "orders:grpc, no-such-port, ''",
        "orders@moon, no-such-site, ''"
    })
    void namesThePartOfATargetThatIsMissing(String target, String reason, String nearest) {
        String path = "/v1/services/" + target;
        Await.until(
                "the search has ended",
                () -> agent.get(path).json().getString("nearest", "").equals(nearest));
        assertEquals(reason, agent.get(path).json().getString("reason"));
        assertEquals(reason, open(HttpVersion.HTTP_1_1, path).data(0).getString("reason"));
        Await.until(
                "a stream has the name",
                () -> open(HttpVersion.HTTP_1_1, path)
                        .data(0)
                        .getString("nearest", "")
                        .equals(nearest));
    }

    @Test
    void longEventIsSentInPartsAndSaysIfItIsCut() {
        agent.registry.table().withMaxBytes(200_000);
        Reader reader = open(HttpVersion.HTTP_1_1, "/v1/services/orders");
        assertFalse(reader.data(0).containsKey("incomplete"));
        for (int i = 0; i < 6; i++) {
            agent.putLarge("orders", "large" + i);
        }
        Await.until("the list is cut", () -> reader.last().getBoolean("incomplete", false));
        assertEquals(5, reader.last().getJsonArray("endpoints").size());
    }

    @Test
    void listOfServicesIsFollowedByChanges() {
        Reader reader = open(HttpVersion.HTTP_1_1, "/v1/services");
        assertEquals("event: services", reader.event(0).lines().findFirst().orElseThrow());
        JsonObject all = reader.data(0);
        assertTrue((Boolean) all.remove("reset"));
        assertEquals(new JsonArray(), all.remove("removed"));
        assertEquals(agent.get("/v1/services").json(), all);

        agent.put("search", "s1", Status.CRITICAL);
        JsonObject added = reader.data(1);
        assertFalse(added.getBoolean("reset"));
        assertEquals(1, added.getJsonArray("services").size());
        assertEquals(
                new JsonObject().put("critical", 1),
                added.getJsonArray("services").getJsonObject(0).getJsonObject("statuses"));

        agent.delete("search", "s1");
        assertEquals(new JsonArray().add("search"), reader.data(2).getJsonArray("removed"));
        assertEquals(new JsonArray(), reader.data(2).getJsonArray("services"));
    }

    @Test
    void sendsNoEventForInvisibleChanges() {
        Reader endpoints = open(HttpVersion.HTTP_1_1, "/v1/services/orders");
        Reader instances = open(HttpVersion.HTTP_1_1, "/v1/services/orders?all=true");
        endpoints.event(0);
        instances.event(0);
        agent.put("orders", "o2", Status.STARTING);
        assertEquals(2, instances.data(1).getJsonArray("instances").size());
        agent.put("orders", "o2", Status.PASSING);
        assertEquals(2, endpoints.data(1).getJsonArray("endpoints").size());
        assertEquals(2, endpoints.events.size());
    }

    @Test
    void slowReaderGetsOnlyLatestList() {
        Reader reader = open(HttpVersion.HTTP_2, "/v1/services/orders");
        reader.event(0);
        reader.response.pause();
        AtomicInteger notifications = new AtomicInteger();
        agent.registry.table().subscribe("orders", (view, reset) -> notifications.incrementAndGet());
        // Lists of about 200 kB, so that no flow control window holds two of them.
        Map<String, String> ballast = new HashMap<>();
        for (int i = 0; i < 8; i++) {
            ballast.put("k" + i, "x".repeat(500));
        }
        for (int i = 0; i < 50; i++) {
            agent.put("orders", "big-" + i, Status.PASSING, ballast);
        }
        int before = notifications.get();
        for (int round = 1; notifications.get() < before + 20; round++) {
            agent.put("orders", "o1", Status.PASSING, Map.of("round", "" + round));
        }
        agent.delete("orders", "big-0");
        reader.response.resume();
        Await.until(
                "the latest list", () -> reader.last().getJsonArray("endpoints").size() == 50);
        assertEquals(
                agent.get("/v1/services/orders").json().getJsonArray("endpoints"),
                reader.last().getJsonArray("endpoints"));
        assertTrue(
                reader.events.size() <= 8,
                reader.events.size() + " events received for " + notifications.get() + " notifications");
    }

    @Test
    void reportsBeginAndEndOfOutage() {
        try (DiscoveryFixture withShortHeartbeat = new DiscoveryFixture(true, 50).start()) {
            withShortHeartbeat.put("orders", "o1", Status.PASSING);
            Reader early = open(withShortHeartbeat, HttpVersion.HTTP_1_1, "/v1/services/orders");
            JsonObject current = early.data(0);
            assertFalse(current.containsKey("stale"));
            withShortHeartbeat.storeUnavailable(true);
            JsonObject old = early.data(1);
            assertTrue(old.getBoolean("stale"));
            assertTrue(old.containsKey("age"));
            assertEquals(current.getJsonArray("endpoints"), old.getJsonArray("endpoints"));
            Reader late = open(withShortHeartbeat, HttpVersion.HTTP_1_1, "/v1/services/orders");
            assertTrue(late.data(0).getBoolean("stale"));
            withShortHeartbeat.storeUnavailable(false);
            assertEquals(current.put("reset", false), early.data(2));
            assertFalse(late.data(1).containsKey("stale"));
        }
    }

    @Test
    void limitsNumberOfStreams() {
        List<Reader> readers = new CopyOnWriteArrayList<>();
        for (int i = 0; i < 3; i++) {
            readers.add(open(HttpVersion.HTTP_1_1, "/v1/services/orders"));
        }
        Map<String, String> stream = Map.of("Accept", "text/event-stream");
        DiscoveryFixture.Response refused = agent.send(HttpMethod.GET, "/v1/services/orders", stream, Buffer.buffer());
        assertEquals(503, refused.status());
        assertEquals("application/problem+json", refused.headers().get("content-type"));
        assertEquals(200, agent.get("/v1/services/orders").status());
        Await.value(readers.get(0).response.request().connection().close());
        Await.until("another stream can be opened", () -> openStatus() == 200);
    }

    private int openStatus() {
        HttpClientResponse response = request(agent, HttpVersion.HTTP_1_1, "/v1/services/orders");
        int status = response.statusCode();
        Await.value(response.request().connection().close());
        return status;
    }

    private Reader open(HttpVersion version, String path) {
        return open(agent, version, path);
    }

    private static Reader open(DiscoveryFixture agent, HttpVersion version, String path) {
        HttpClientResponse response = request(agent, version, path);
        assertEquals(200, response.statusCode());
        return new Reader(response);
    }

    private static HttpClientResponse request(DiscoveryFixture agent, HttpVersion version, String path) {
        HttpClient client = agent.vertx.createHttpClient(new HttpClientOptions()
                .setProtocolVersion(version)
                .setHttp2ClearTextUpgrade(false)
                .setInitialSettings(new Http2Settings().setInitialWindowSize(65_535)));
        agent.clients.add(client);
        RequestOptions options = new RequestOptions()
                .setHost("127.0.0.1")
                .setPort(agent.server.actualPort())
                .setURI(path)
                .putHeader("Accept", "text/event-stream");
        return Await.value(
                client.request(options).compose(request -> request.send().map(response -> response.pause())));
    }

    @Test
    void endsWithItsHttp2Request() {
        Http2RequestCount.check(
                agent.vertx, agent.routes::mountOn, "/v1/services/orders", () -> agent.routes.openStreams() > 0);
    }
}
