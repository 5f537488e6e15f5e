package dev.rollcall.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.balance.EjectionPolicy;
import dev.rollcall.registry.resolver.RollcallOptions;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ClientWebSocket;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.UpgradeRejectedException;
import io.vertx.core.http.WebSocketClient;
import io.vertx.core.json.JsonObject;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class GatewayTest {

    private final Vertx vertx = Vertx.vertx();
    private final HttpClient client = vertx.createHttpClient();
    private final StubAgent agent = new StubAgent(vertx);
    private final AtomicInteger closedConnections = new AtomicInteger();
    private final Socket refusing = new Socket();

    GatewayTest() throws TimeoutException {}

    @AfterEach
    void close() throws Exception {
        refusing.close();
        vertx.close().await(20, TimeUnit.SECONDS);
    }

    @Test
    void forwardsPathQueryMethodAndBody() throws Exception {
        agent.publish("orders", service("orders-1"));
        agent.publish("echo", echo());
        int gateway = gateway(true);
        assertEquals(
                "GET /a/b orders-1", summary(get(gateway, "/orders/a/b?c=d").json()));
        assertEquals("GET / orders-1", summary(get(gateway, "/orders").json()));
        Response echoed = send(gateway, HttpMethod.POST, "/echo/x?y=z", "hello");
        assertEquals("POST /x?y=z hello", echoed.body);
    }

    @Test
    void marksRequestsAsForwardedEvenIfTheClientObjects() throws Exception {
        HttpServer instance = vertx.createHttpServer()
                .requestHandler(request -> request.response().end("for " + request.getHeader("x-forwarded-for")))
                .listen(0, "127.0.0.1")
                .await(20, TimeUnit.SECONDS);
        agent.publish("shop", instance.actualPort());
        String body = client.request(HttpMethod.GET, gateway(false), "127.0.0.1", "/shop/")
                .compose(request -> request.putHeader("connection", "x-forwarded-for")
                        .send()
                        .compose(response -> response.body()))
                .await(20, TimeUnit.SECONDS)
                .toString();
        assertEquals("for 127.0.0.1", body);
    }

    @Test
    void returnsProblemDocuments() throws Exception {
        int gateway = gateway(true);
        Response none = get(gateway, "/unknown/");
        assertEquals(503, none.status);
        assertEquals("application/problem+json", none.type);
        assertEquals("unknown: service unknown has no endpoints", none.json().getString("detail"));
        assertEquals(503, send(gateway, HttpMethod.POST, "/unknown/", "body").status);
        assertEquals(404, get(gateway, "/").status);
        assertEquals(404, get(gateway, "/no,name/x").status);
        agent.publish(Labels.of("Echo_Service"), echo());
        assertEquals(200, get(gateway, "/Echo_Service/x").status);
    }

    @Test
    void forwardsToTargets() throws Exception {
        int gateway = gateway(true);
        agent.publish("primary.db%3Aadmin", echo());
        agent.publish("db%3Fzone%3DA", echo());
        assertEquals(200, get(gateway, "/Primary.db:admin/x").status);
        assertEquals(200, get(gateway, "/db%3Fzone=A/x?y=1").status);
        assertEquals(503, get(gateway, "/db%3Fzone=a/x").status);
        assertEquals(404, get(gateway, "/db%3/x").status);
    }

    @Test
    void retriesRefusedConnectionForEveryMethod() throws Exception {
        agent.publish("echo", refused(), echo());
        EjectionPolicy lasting = new EjectionPolicy(
                EjectionPolicy.DEFAULT.connectFailures(), 5, Duration.ofMinutes(1), Duration.ofMinutes(1));
        RollcallOptions options = RollcallOptions.of(agent.address()).withEjection(lasting);
        int gateway = Gateway.start(vertx, options, List.of(), Gateway.LOOPBACK, 0, true)
                .actualPort();
        for (int i = 0; i < 4; i++) {
            assertEquals("POST /x hello", send(gateway, HttpMethod.POST, "/echo/x", "hello").body);
        }
        assertEquals(1, stats(gateway).getInteger("retried"));
    }

    @Test
    void retriesLostResponseOnlyForIdempotentRequests() throws Exception {
        agent.publish("echo", breaking(), echo());
        int gateway = gateway(true);
        for (int i = 0; i < 4; i++) {
            assertEquals("GET /x ", get(gateway, "/echo/x").body);
        }
        int closedForGets = closedConnections.getAndSet(0);
        assertTrue(
                closedForGets >= 3 && stats(gateway).getInteger("retried") == closedForGets,
                "retried " + closedForGets);
        List<Integer> posts = new ArrayList<>();
        // Another gateway, because this one will soon avoid the instance.
        int other = gateway(true);
        for (int i = 0; i < 4; i++) {
            posts.add(send(other, HttpMethod.POST, "/echo/x", "hello").status);
        }
        posts.sort(null);
        assertEquals(List.of(200, 200, 502, 502), posts);
        assertEquals(2, closedConnections.get());
    }

    @Test
    void returnsEveryFailureWithoutRetries() throws Exception {
        agent.publish("echo", refused());
        int gateway = gateway(false);
        assertEquals(502, get(gateway, "/echo/x").status);
        agent.publish("broken", breaking());
        assertEquals(502, get(gateway, "/broken/x").status);
        JsonObject stats = stats(gateway);
        assertEquals(0, stats.getInteger("retried"));
        assertEquals(2, stats.getInteger("problems"));
    }

    @Test
    void drainingUnderLoadFailsNoRequest() throws Exception {
        HttpServer first = ExampleService.start(vertx, "orders", "orders-1", 0);
        HttpServer second = ExampleService.start(vertx, "orders", "orders-2", 0);
        agent.publish("orders", first.actualPort(), second.actualPort());
        int gateway = gateway(false);
        List<Future<Response>> responses = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            responses.add(request(gateway, HttpMethod.GET, i % 10 == 0 ? "/orders/slow?ms=300" : "/orders/", ""));
        }
        // Once the first fast requests have completed, the slow ones are in flight.
        Future.all(responses.subList(1, 10)).await(20, TimeUnit.SECONDS);
        agent.publish("orders", second.actualPort());
        // The gateway has the new list once it no longer uses the draining instance.
        int others = 0;
        for (int i = 0; others < 10 && i < 1000; i++) {
            boolean drained =
                    get(gateway, "/orders/").json().getString("instance").equals("orders-2");
            others = drained ? others + 1 : 0;
        }
        Future<Void> stopped = first.shutdown(10, TimeUnit.SECONDS);
        for (int i = 0; i < 100; i++) {
            responses.add(request(gateway, HttpMethod.GET, "/orders/", ""));
        }
        for (Future<Response> response : responses) {
            assertEquals(200, response.await(20, TimeUnit.SECONDS).status);
        }
        stopped.await(20, TimeUnit.SECONDS);
        assertEquals(0, stats(gateway).getInteger("problems"));
    }

    @Test
    void carriesMoreThanAThousandStreamsToOneInstance() throws Exception {
        int streams = 1_200;
        agent.publish(
                "events", serve(request -> request.response().setChunked(true).write("data: 1\n\n")));
        int gateway = gateway(true);
        HttpClient many = vertx.createHttpClient(new PoolOptions().setHttp1MaxSize(streams));
        List<Future<HttpClientResponse>> opened = new ArrayList<>();
        for (int i = 0; i < streams; i++) {
            opened.add(many.request(HttpMethod.GET, gateway, "127.0.0.1", "/events/")
                    .compose(request -> request.send())
                    .onSuccess(response -> response.exceptionHandler(closed -> {})));
        }
        Future.all(opened).await(60, TimeUnit.SECONDS);
        opened.forEach(response -> assertEquals(200, response.result().statusCode()));
        many.close().await(20, TimeUnit.SECONDS);
    }

    @Test
    void carriesWebSocketsAndTheirRefusals() throws Exception {
        agent.publish("chat", refused(), serve(request -> {
            if (request.path().equals("/open")) {
                request.toWebSocket()
                        .onSuccess(socket -> socket.writeTextMessage("welcome")
                                .onSuccess(v -> socket.textMessageHandler(socket::writeTextMessage)));
            } else {
                request.response().setStatusCode(403).end("members only");
            }
        }));
        int gateway = gateway(true);
        WebSocketClient sockets = vertx.createWebSocketClient();
        for (int i = 0; i < 2; i++) {
            BlockingQueue<String> messages = new LinkedBlockingQueue<>();
            ClientWebSocket socket = sockets.webSocket().textMessageHandler(messages::add);
            socket.connect(gateway, "127.0.0.1", "/chat/open").await(20, TimeUnit.SECONDS);
            assertEquals("welcome", messages.poll(20, TimeUnit.SECONDS));
            socket.writeTextMessage("hello");
            assertEquals("hello", messages.poll(20, TimeUnit.SECONDS));
            socket.close().await(20, TimeUnit.SECONDS);
        }
        UpgradeRejectedException refusal = assertThrows(
                UpgradeRejectedException.class,
                () -> sockets.connect(gateway, "127.0.0.1", "/chat/closed").await(20, TimeUnit.SECONDS));
        assertEquals("403 members only", refusal.getStatus() + " " + refusal.getBody());
        sockets.close().await(20, TimeUnit.SECONDS);
    }

    @Test
    void carriesLargeHeadersAndKeepsTheHost() throws Exception {
        String large = "x".repeat(30_000);
        agent.publish(
                "shop",
                serve(request -> request.response()
                        .putHeader("set-cookie", request.getHeader("cookie"))
                        .putHeader("location", "http://" + request.getHeader("host") + "/")
                        .end()));
        int gateway = gateway(true);
        HttpClient roomy = vertx.createHttpClient(new HttpClientOptions().setMaxHeaderSize(65_536));
        HttpClientResponse response = roomy.request(
                        HttpMethod.GET, gateway, "127.0.0.1", "/shop/?" + large.substring(0, 8_000))
                .compose(request -> request.putHeader("cookie", large).send())
                .await(20, TimeUnit.SECONDS);
        assertEquals(200, response.statusCode());
        assertEquals(large, response.getHeader("set-cookie"));
        assertEquals("http://127.0.0.1:" + gateway + "/", response.getHeader("location"));
        roomy.close().await(20, TimeUnit.SECONDS);
    }

    @Test
    void isReadyOnceServicesAreLoaded() throws Exception {
        int gateway = Gateway.start(
                        vertx, RollcallOptions.of(agent.address()), List.of("orders"), Gateway.LOOPBACK, 0, true)
                .actualPort();
        assertEquals(200, get(gateway, "/_ready").status);
    }

    private int gateway(boolean retries) throws TimeoutException {
        return Gateway.start(vertx, RollcallOptions.of(agent.address()), List.of(), Gateway.LOOPBACK, 0, retries)
                .actualPort();
    }

    private JsonObject stats(int gateway) throws TimeoutException {
        return get(gateway, "/_stats").json();
    }

    private int service(String id) throws TimeoutException {
        return ExampleService.start(vertx, "orders", id, 0).actualPort();
    }

    private int serve(Handler<HttpServerRequest> handler) throws TimeoutException {
        return vertx.createHttpServer(
                        new HttpServerOptions().setMaxHeaderSize(65_536).setMaxInitialLineLength(65_536))
                .requestHandler(handler)
                .listen(0, "127.0.0.1")
                .await(20, TimeUnit.SECONDS)
                .actualPort();
    }

    private int echo() throws TimeoutException {
        return vertx.createHttpServer()
                .requestHandler(request -> request.body()
                        .onSuccess(body -> request.response().end(request.method() + " " + request.uri() + " " + body)))
                .listen(0, "127.0.0.1")
                .await(20, TimeUnit.SECONDS)
                .actualPort();
    }

    private int breaking() throws TimeoutException {
        return vertx.createHttpServer()
                .requestHandler(request -> {
                    closedConnections.incrementAndGet();
                    request.connection().close();
                })
                .listen(0, "127.0.0.1")
                .await(20, TimeUnit.SECONDS)
                .actualPort();
    }

    private int refused() throws Exception {
        // Stays bound, so that no server gets the port.
        refusing.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        return refusing.getLocalPort();
    }

    private Response get(int port, String uri) throws TimeoutException {
        return send(port, HttpMethod.GET, uri, "");
    }

    private Response send(int port, HttpMethod method, String uri, String body) throws TimeoutException {
        return request(port, method, uri, body).await(20, TimeUnit.SECONDS);
    }

    private Future<Response> request(int port, HttpMethod method, String uri, String body) {
        // Nested, because a body requested later from the test thread may already have been discarded.
        return client.request(method, port, "127.0.0.1", uri)
                .compose(request -> request.send(body)
                        .compose(response -> response.body().map(content -> Response.of(response, content))));
    }

    private static String summary(JsonObject response) {
        assertTrue(response.containsKey("answered"));
        return response.getString("method") + " " + response.getString("path") + " " + response.getString("instance");
    }

    private record Response(int status, String type, String body) {

        static Response of(HttpClientResponse response, Buffer body) {
            return new Response(response.statusCode(), "" + response.getHeader("content-type"), body.toString());
        }

        JsonObject json() {
            return new JsonObject(body);
        }
    }
}
