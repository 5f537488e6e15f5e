package dev.rollcall.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.resolver.RollcallOptions;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import java.lang.ref.Reference;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Forwarding of valid, unusual and invalid responses to HTTP/1.1 and cleartext HTTP/2 clients. */
class GatewayResponsesTest {

    private static final String HELLO = "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello";

    private static final String CLOSING = """
            HTTP/1.1 200 OK\r
            Connection: close, X-Hop\r
            X-Hop: 1\r
            Keep-Alive: timeout=5\r
            Proxy-Connection: close\r
            Upgrade: h2c\r
            X-End: 1\r
            Content-Length: 5\r
            \r
            hello""";

    private static final String CHUNKED = """
            HTTP/1.1 200 OK\r
            Transfer-Encoding: Chunked\r
            Trailer: X-Sum\r
            \r
            5\r
            hello\r
            0\r
            X-Sum: 1\r
            \r
            """;

    private final Vertx vertx = Vertx.vertx();
    private final StubAgent agent = new StubAgent(vertx);
    private final int gateway = Gateway.start(
                    vertx, RollcallOptions.of(agent.address()), List.of(), Gateway.LOOPBACK, 0, true)
            .actualPort();

    GatewayResponsesTest() throws TimeoutException {}

    /** HTTP versions used by clients without TLS. */
    enum ClientVersion {
        HTTP_1_1(HttpVersion.HTTP_1_1),
        HTTP_2(HttpVersion.HTTP_2);

        private final HttpVersion version;

        ClientVersion(HttpVersion version) {
            this.version = version;
        }

        /** Creates a client with a single connection, so that the next request detects a broken one. */
        HttpClient on(Vertx vertx) {
            return vertx.createHttpClient(
                    new HttpClientOptions().setProtocolVersion(version).setHttp2ClearTextUpgrade(false),
                    new PoolOptions().setHttp1MaxSize(1).setHttp2MaxSize(1));
        }
    }

    private record ReceivedResponse(int status, MultiMap headers, String body) {}

    @AfterEach
    void close() throws TimeoutException {
        vertx.close().await(20, TimeUnit.SECONDS);
    }

    @ParameterizedTest
    @EnumSource
    void removesHopByHopHeaders(ClientVersion clientVersion) throws Exception {
        HttpClient client = clientVersion.on(vertx);
        try (StubInstance instance = new StubInstance(CLOSING)) {
            agent.publish("closing", instance.port());
            for (int i = 0; i < 2; i++) {
                // HTTP/2 clients must not send such headers.
                Map<String, String> headers = clientVersion == ClientVersion.HTTP_2
                        ? Map.of("x-end", "2")
                        : Map.of("connection", "x-hop", "x-hop", "1", "proxy-connection", "x", "x-end", "2");
                ReceivedResponse received = send(client, HttpMethod.GET, "closing", headers);
                assertEquals("hello", received.body);
                assertEquals("1", received.headers.get("x-end"));
                for (String name : List.of("connection", "x-hop", "keep-alive", "proxy-connection", "upgrade")) {
                    assertNull(received.headers.get(name), name);
                }
                List<String> request = Objects.requireNonNull(instance.requests.poll(10, TimeUnit.SECONDS));
                assertTrue(request.contains("x-end: 2"));
                assertTrue(
                        request.stream().noneMatch(line -> line.startsWith("proxy-") || line.startsWith("x-hop")),
                        request::toString);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void forwardsResponsesWithoutBody(ClientVersion clientVersion) throws Exception {
        HttpClient client = clientVersion.on(vertx);
        for (String head : List.of(
                "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n",
                "HTTP/1.1 304 Not Modified\r\nETag: \"1\"\r\n\r\n")) {
            ReceivedResponse received = through(client, HttpMethod.GET, head);
            assertEquals(Integer.parseInt(head.substring(9, 12)), received.status);
            assertEquals("", received.body);
            assertNull(received.headers.get("transfer-encoding"));
        }
        ReceivedResponse toHead = through(client, HttpMethod.HEAD, "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n");
        assertEquals("5", toHead.headers.get("content-length"));
        assertEquals("hello", through(client, HttpMethod.GET, HELLO).body);
    }

    @ParameterizedTest
    @EnumSource
    void forwardsBodiesWithoutContentLength(ClientVersion clientVersion) throws Exception {
        HttpClient client = clientVersion.on(vertx);
        assertEquals("hello", through(client, HttpMethod.GET, "HTTP/1.0 200 OK\r\n\r\nhello").body);
        assertEquals("hello", through(client, HttpMethod.GET, CHUNKED).body);
    }

    @ParameterizedTest
    @EnumSource
    void returnsBadGatewayForInvalidResponses(ClientVersion clientVersion) throws Exception {
        HttpClient client = clientVersion.on(vertx);
        for (String broken : List.of(
                "nonsense\r\n\r\n",
                "HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n",
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip, chunked\r\n\r\n5\r\nhello\r\n0\r\n\r\n",
                "HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\n")) {
            ReceivedResponse received = through(client, HttpMethod.GET, broken);
            assertEquals(502, received.status, broken);
            assertEquals("application/problem+json", received.headers.get("content-type"));
        }
        assertEquals(502, through(client, HttpMethod.HEAD, "nonsense\r\n\r\n").status);
        assertEquals("hello", through(client, HttpMethod.GET, HELLO).body);
    }

    @ParameterizedTest
    @EnumSource
    void reportsTruncatedBodies(ClientVersion clientVersion) throws Exception {
        HttpClient client = clientVersion.on(vertx);
        for (String length :
                List.of("Content-Length: 10\r\n\r\nhello", "Transfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n")) {
            assertThrows(
                    Exception.class, () -> through(client, HttpMethod.GET, "HTTP/1.1 200 OK\r\n" + length), length);
            assertEquals("hello", through(client, HttpMethod.GET, HELLO).body);
        }
    }

    /** HTTP/2 has no header for a body of unknown length, and a client that expects 100 Continue waits for it. */
    @ParameterizedTest
    @EnumSource
    void forwardsRequestBodies(ClientVersion clientVersion) throws Exception {
        HttpClient client = clientVersion.on(vertx);
        agent.publish(
                "echo",
                vertx.createHttpServer()
                        .requestHandler(request -> request.body()
                                .onSuccess(body -> request.response().end(body)))
                        .listen(0, Gateway.LOOPBACK)
                        .await(20, TimeUnit.SECONDS)
                        .actualPort());
        RequestOptions post = new RequestOptions()
                .setMethod(HttpMethod.POST)
                .setHost(Gateway.LOOPBACK)
                .setPort(gateway)
                .setURI("/echo/");
        Future<Buffer> streamed = client.request(post).compose(request -> {
            request.setChunked(true).write("hello");
            request.end();
            return request.response().compose(response -> response.body());
        });
        assertEquals("hello", streamed.await(20, TimeUnit.SECONDS).toString());
        Future<Buffer> announced = client.request(post).compose(request -> {
            request.putHeader("expect", "100-continue").putHeader("content-length", "5");
            request.continueHandler(go -> request.end("hello"));
            request.writeHead();
            return request.response().compose(response -> response.body());
        });
        assertEquals("hello", announced.await(20, TimeUnit.SECONDS).toString());
        client.close().await(20, TimeUnit.SECONDS);
    }

    /** Returns what the client receives for a response of a new instance. */
    private ReceivedResponse through(HttpClient client, HttpMethod method, String response) throws Exception {
        try (StubInstance instance = new StubInstance(response)) {
            String service = "s" + instance.port();
            agent.publish(service, instance.port());
            return send(client, method, service, Map.of());
        }
    }

    private ReceivedResponse send(HttpClient client, HttpMethod method, String service, Map<String, String> headers)
            throws TimeoutException {
        try {
            return client.request(method, gateway, Gateway.LOOPBACK, "/" + service + "/")
                    .compose(request -> {
                        headers.forEach(request::putHeader);
                        return request.send()
                                .compose(response -> response.body()
                                        .map(body -> new ReceivedResponse(
                                                response.statusCode(), response.headers(), body.toString())));
                    })
                    .await(20, TimeUnit.SECONDS);
        } finally {
            // Vert.x closes a client without a reference at the next garbage collection.
            Reference.reachabilityFence(client);
        }
    }
}
