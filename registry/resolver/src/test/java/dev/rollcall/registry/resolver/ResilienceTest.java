package dev.rollcall.registry.resolver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.Rollcall;
import dev.rollcall.client.Subscription;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.FreePorts;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClosedException;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.endpoint.LoadBalancer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ResilienceTest {
    private static final ServiceAddress ORDERS = ServiceAddress.of("orders");

    private final Vertx vertx = Vertx.vertx();
    private final FakeAgent agent = FakeAgent.start(vertx);
    private final RollcallOptions options = RollcallOptions.of(agent.address()).withZone("a");
    private final List<String> received = new CopyOnWriteArrayList<>();
    private RollcallResolver resolver = RollcallResolver.create(vertx, options);
    private HttpClient client = resolver.httpClientBuilder().build();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void aPostPassesAllUnreachableEndpointsToTheStandby() {
        publishWithStandby(IntStream.range(0, 8).mapToObj(i -> dead("d" + i)).toArray(JsonObject[]::new));
        RequestOptions request = new RequestOptions()
                .setServer(ORDERS)
                .setMethod(HttpMethod.POST)
                .setURI("/x");
        client.request(request).compose(HttpClientRequest::send).await();
        assertEquals(List.of("POST /x west"), received);
        assertEquals(8, resolver.endpoints("orders").await().size());
    }

    @Test
    void theStandbyGetsNothingWhileAnEndpointAcceptsConnections() {
        publishWithStandby(dead("a"), dead("b"), dead("c"), serving("errors", 500));
        for (int i = 0; i < 20; i++) {
            assertEquals(500, send(HttpMethod.POST));
        }
        assertEquals(20, received.size());
    }

    @Test
    void onlyAnIdempotentRequestIsSentAgainAndToAnotherEndpoint() {
        JsonObject breaking = server("breaking", request -> request.connection().close());
        publishWithStandby(breaking.put("zone", "a"), serving("far", 200));
        assertEquals(200, send(HttpMethod.PUT));
        assertThrows(HttpClosedException.class, () -> send(HttpMethod.POST));
        assertEquals(List.of("PUT / breaking", "PUT / far", "POST / breaking"), received);
    }

    @Test
    void aSentRequestIsRepeatedOnceAndWithinABudget() {
        publishWithStandby(IntStream.range(0, 3)
                .mapToObj(i -> server("b" + i, request -> request.connection().close()))
                .toArray(JsonObject[]::new));
        MeterRegistry meters = new SimpleMeterRegistry();
        new RollcallMetrics(resolver).bindTo(meters);
        assertThrows(HttpClosedException.class, () -> send(HttpMethod.GET));
        assertEquals(2, received.size());
        for (int i = 1; i < 50; i++) {
            assertThrows(HttpClosedException.class, () -> send(HttpMethod.GET));
        }
        double refused = meters.get("rollcall.resolver.retries.refused")
                .functionCounter()
                .count();
        assertTrue(refused > 0);
        assertEquals(100, received.size() + refused);
    }

    @Test
    void aRequestOutlastsAFullAcceptQueue() throws Exception {
        AtomicInteger timeouts = new AtomicInteger();
        resolver = RollcallResolver.create(vertx, options.withObserver(new RequestObserver() {
            @Override
            public void failed(ServiceEndpoint server, boolean sent, Throwable cause) {
                timeouts.incrementAndGet();
            }
        }));
        client = resolver.httpClientBuilder().build();
        try (ServerSocket busy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            agent.publish("orders", FakeAgent.endpoint("busy", busy.getLocalPort()));
            // These two fill the queue.
            List<HttpClientRequest> queued = List.of(connect(), connect());
            Future<HttpClientRequest> waiting = client.request(new RequestOptions().setServer(ORDERS));
            RequestOptions limited = new RequestOptions().setServer(ORDERS).setConnectTimeout(2_000);
            assertThrows(Exception.class, () -> client.request(limited).await());
            Await.until("several attempts have timed out", () -> timeouts.get() >= 5 || waiting.isComplete());
            busy.accept().close();
            assertEquals(
                    busy.getLocalPort(),
                    waiting.await().connection().remoteAddress().port());
            queued.forEach(HttpClientRequest::reset);
        }
    }

    @Test
    void aRequestThatIsCancelledBeforeItIsSentEjectsNothing() {
        publishWithStandby(serving("here", 201));
        HttpClientRequest request = connect();
        request.reset();
        request.response().otherwiseEmpty().await();
        assertEquals(201, send(HttpMethod.GET));
    }

    @Test
    void aPooledConnectionToAVanishedHostGetsNoRequest() throws Exception {
        try (ServerSocket host = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            publishWithStandby(FakeAgent.endpoint("here", host.getLocalPort()));
            // The host accepts nothing, so Linux drops the packets of all connections after these two.
            HttpClientRequest unanswered = connect();
            connect().reset().await();
            unanswered.send();
            Await.until("the standby is used", () -> {
                HttpClientRequest next = connect();
                int port = next.connection().remoteAddress().port();
                next.reset().await();
                return port != host.getLocalPort();
            });
            // If the host was only busy, a server with one worker would now wait for a request on the unused
            // connection.
            host.accept().close();
            try (Socket unused = host.accept()) {
                unused.setSoTimeout(20_000);
                assertEquals(-1, unused.getInputStream().read());
            }
        }
    }

    @Test
    void aRequestHasTheEndpointAsItsHost() {
        JsonObject echo = server(
                "echo",
                request -> request.response()
                        .putHeader("seen", "" + request.getHeader("host"))
                        .end());
        agent.publish("orders", echo);
        assertEquals(
                "127.0.0.1:" + echo.getInteger("port"), connect().send().await().getHeader("seen"));
    }

    @Test
    void theOtherSiteKeepsItsShare() {
        agent.publishWith(
                "orders",
                JsonObject.of("failedOverTo", JsonArray.of("west")),
                serving("here", 200).put("zone", "a"),
                serving("west", 201).put("site", "west"));
        int firstStatus = send(HttpMethod.GET);
        assertEquals(Set.of(200, 201), Set.of(firstStatus, send(HttpMethod.GET)));
        try (Rollcall rollcall =
                Rollcall.builder().agents(agent.address()).zone(options.zone()).build()) {
            Subscription orders = rollcall.subscribe("orders");
            String firstId = orders.pick().id();
            assertEquals(Set.of("here", "west"), Set.of(firstId, orders.pick().id()));
        }
    }

    @Test
    void aSubscriptionKeepsTheStandbyApart() {
        publishWithStandby(dead("a"));
        try (Rollcall rollcall =
                Rollcall.builder().agents(agent.address()).zone(options.zone()).build()) {
            Subscription orders = rollcall.subscribe("orders");
            assertEquals("west", orders.standby().get(0).id());
            assertEquals(1, orders.endpoints().size());
        }
    }

    @Test
    void anotherLoadBalancerSeesNoStandby() {
        client = resolver.httpClientBuilder()
                .withLoadBalancer(LoadBalancer.ROUND_ROBIN)
                .build();
        assertNoStandby();
    }

    @Test
    void oneOptionTurnsItOff() {
        resolver = RollcallResolver.create(vertx, options.withResilience(false));
        client = resolver.httpClientBuilder().build();
        assertNoStandby();
        assertEquals(0, resolver.services().get(0).ejected());
    }

    private void assertNoStandby() {
        publishWithStandby(dead("a"));
        for (int i = 0; i < 3; i++) {
            assertThrows(IOException.class, () -> send(HttpMethod.GET));
        }
    }

    private HttpClientRequest connect() {
        return client.request(new RequestOptions().setServer(ORDERS)).await().exceptionHandler(reset -> {});
    }

    private int send(HttpMethod method) {
        return resolver.send(client, new RequestOptions().setServer(ORDERS).setMethod(method), r -> r.send("body"))
                .onSuccess(response -> resolver.reportStatus(ORDERS, response))
                .await()
                .statusCode();
    }

    private void publishWithStandby(JsonObject... endpoints) {
        agent.publishWith("orders", JsonObject.of("standby", JsonArray.of(serving("west", 200))), endpoints);
    }

    private static JsonObject dead(String id) {
        return FakeAgent.endpoint(id, FreePorts.next());
    }

    private JsonObject serving(String id, int status) {
        return server(id, request -> request.response().setStatusCode(status).end());
    }

    private JsonObject server(String id, Handler<HttpServerRequest> handler) {
        HttpServer server = vertx.createHttpServer().requestHandler(request -> {
            received.add(request.method() + " " + request.uri() + " " + id);
            handler.handle(request);
        });
        return FakeAgent.endpoint(id, server.listen(0, "127.0.0.1").await().actualPort());
    }
}
