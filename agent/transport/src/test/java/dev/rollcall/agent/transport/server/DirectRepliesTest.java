package dev.rollcall.agent.transport.server;

import static dev.rollcall.agent.transport.net.Http1Connection.get;
import static io.netty.handler.codec.http2.Http2Flags.END_HEADERS;
import static io.netty.handler.codec.http2.Http2Flags.END_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.DATA;
import static io.netty.handler.codec.http2.Http2FrameTypes.HEADERS;
import static io.netty.handler.codec.http2.Http2FrameTypes.PING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.transport.http.message.Reply;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.agent.transport.net.Http1Connection;
import io.netty.handler.codec.http2.Http2Headers;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.SocketFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests direct replies over sockets. The direct route and the handler of Vert.x give the same response to {@code /list}. */
class DirectRepliesTest {
    private static final String LIST = get("/list");
    private static final int WINDOW_BYTES = 65_535;

    private final TestServer server = new TestServer(1).http(this::respond).direct(DirectRepliesTest::reply);
    private final AtomicInteger handled = new AtomicInteger();
    private final Promise<Void> released = Promise.promise();

    @AfterEach
    void close() {
        server.close();
    }

    private static @Nullable Reply reply(RequestHead request) {
        if (request.path().equals("/refused")) {
            throw new IllegalStateException("refused");
        }
        Buffer body = body(request.path(), request.param("pairs", "1"));
        if (request.path().equals("/parts")) {
            return Reply.inParts(List.of(body).iterator());
        }
        return request.path().startsWith("/list")
                ? Reply.of(body).with("X-Seen", seen(request.header("X-Count")))
                : null;
    }

    private static Buffer body(String path, String pairs) {
        return Buffer.buffer(path + "é".repeat(Integer.parseInt(pairs)));
    }

    private static String seen(@Nullable String header) {
        return Objects.toString(header, "none");
    }

    private void respond(HttpServerRequest request) {
        handled.incrementAndGet();
        HttpServerResponse response = request.response().putHeader("X-Seen", seen(request.getHeader("X-Count")));
        String path = Objects.requireNonNull(request.path());
        switch (path) {
            case "/slow" -> {
                response.setChunked(true).write("begin");
                released.future().onSuccess(done -> response.end());
            }
            case "/last" ->
                response.putHeader("Connection", "close")
                        .end("last")
                        .onComplete(done -> request.connection().close());
            case "/memory" -> {
                Objects.requireNonNull(ClientConnections.memoryOf(request)).hold(800_000);
                response.setStatusCode(202).end();
            }
            default -> response.end(body(path, request.getParam("pairs", "1")));
        }
    }

    private static Http1Connection connect(int port) throws IOException {
        return new Http1Connection(SocketFactory.getDefault(), port);
    }

    /** Returns a connection on which the next {@link #LIST} gets a direct reply. */
    private Http1Connection warm(int port) throws IOException {
        Http1Connection client = connect(port);
        client.exchange(LIST);
        return client;
    }

    private long hits() {
        return server.memory().directReplies();
    }

    @Test
    void equalsTheResponseOfVertxWhateverTheHeaders() throws IOException {
        int port = server.listen();
        List<String> requests = List.of(
                LIST,
                get("/list", "x-count: 7"),
                get("/list?PAIRS=%33"),
                get("/list?pairs=30000"),
                get("/list/a.b:c@d"),
                get("/list", "Content-Length: 0", "Content-Type: application/json"),
                get("/list", "Cookie: " + "x".repeat(5_000)));
        try (Http1Connection client = warm(port)) {
            for (String request : requests) {
                try (Http1Connection fresh = connect(port)) {
                    assertEquals(fresh.exchange(request), client.exchange(request), request);
                    assertTrue(fresh.hadDate() && client.hadDate(), request);
                }
            }
        }
        assertEquals(requests.size(), hits());
        assertEquals(1 + requests.size(), handled.get());
    }

    @Test
    void leavesUnusualRequestsAndRepliesToVertx() throws IOException {
        int port = server.listen();
        for (String request : List.of(
                get("/other"),
                get("/refused"),
                get("/parts"),
                get("/list?pairs=" + DirectHttp1.MAX_BODY_BYTES),
                get("/list/../other"),
                get("/list//a"),
                get("/list/%61"),
                get("/list?a;pairs=2"),
                get("/list#a"),
                get("http://localhost/list"),
                get("/list", "Connection: close"),
                get("/list", "Content-Type: application/grpc"),
                get("/list", "Content-Length: 2") + "ab",
                get("/list", "Transfer-Encoding: chunked") + "0\r\n\r\n",
                get("/list", "Expect: 100-continue"),
                get("/list", "Upgrade: websocket"),
                get("/list", "no colon"),
                get("/list", "Traceparent: " + "x".repeat(20_000)),
                "GET /list HTTP/1.1\r\n\r\n",
                LIST.replace("GET", "HEAD"),
                LIST.replace("GET", "DELETE"),
                LIST.replace("1.1", "1.0"))) {
            try (Http1Connection client = warm(port);
                    Http1Connection fresh = connect(port)) {
                assertEquals(fresh.exchange(request), client.exchange(request), request);
                assertEquals(0, hits(), request);
            }
        }
    }

    private static void send(RawConnection client, int stream, Http2Headers headers) throws IOException {
        client.send(HEADERS, END_HEADERS | END_STREAM, stream, client.block(headers));
    }

    /** Returns the headers and the body of the next response. */
    private static String read(RawConnection client) throws IOException {
        Http2Headers headers = client.headers(client.next(HEADERS));
        RawConnection.Frame body = client.next(DATA);
        assertTrue(body.ends());
        return List.of(headers.status(), headers.get("x-seen"), headers.get("content-length"))
                + new String(body.payload(), StandardCharsets.UTF_8);
    }

    @Test
    void repliesOverHttp2() throws IOException {
        try (RawConnection client = new RawConnection(server.listen(), WINDOW_BYTES)) {
            for (int stream = 1; stream <= 5; stream += 2) {
                send(client, stream, RawConnection.get().path("/list").add("x-count", "n" + stream));
                assertEquals("[200, n" + stream + ", 7]/listé", read(client));
            }
            send(client, 7, RawConnection.get().path("/other"));
            assertEquals("[200, none, 8]/otheré", read(client));
            assertEquals(2, hits());
            assertEquals(2, handled.get());
            server.until("no call is open", () -> server.memory().openCalls() == 0);
        }
    }

    @Test
    void leavesHttp2RequestsWithoutAWindowToTheLimitsOfVertx() throws IOException {
        int requests = 100;
        try (RawConnection client = new RawConnection(server.listen(), WINDOW_BYTES)) {
            client.sendRepeatedly(
                    requests,
                    i -> RawConnection.frame(
                            HEADERS,
                            END_HEADERS | END_STREAM,
                            2 * i + 1,
                            client.block(RawConnection.get().path("/list?pairs=" + (i == 0 ? 1 : 4_000)))));
            server.until("all have arrived", () -> hits() + handled.get() == requests);
            assertTrue(hits() > 0 && hits() * 8_000 <= WINDOW_BYTES, () -> hits() + " replies");
            assertTrue(server.memory().heldBytes() > 80 * 8_000);
        }
    }

    @Test
    void takesNoTrailersForARequest() throws IOException {
        try (RawConnection client = new RawConnection(server.listen(), WINDOW_BYTES)) {
            client.send(
                    HEADERS, END_HEADERS, 1, client.block(RawConnection.get().path("/slow")));
            client.next(DATA);
            send(client, 1, RawConnection.get().path("/list"));
            client.send(PING, 0, 0, new byte[Long.BYTES]);
            client.next(PING);
            assertEquals(0, hits());
        }
    }

    @Test
    void findsNoRequestInABodyAndJoinsASplitOne() throws IOException {
        try (Http1Connection client = warm(server.listen())) {
            String list = client.exchange(LIST);
            client.exchange("PUT /put HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + LIST.length() + "\r\n\r\n");
            client.send(LIST);
            assertTrue(client.exchange(get("/next")).contains("/next"));
            for (int at = 0; at < LIST.length(); at++) {
                client.send(LIST.substring(at, at + 1));
            }
            assertEquals(list, client.read());
            assertEquals(2, hits());
        }
    }

    @Test
    void pipelinedRequestsKeepTheirOrder() throws IOException {
        try (Http1Connection client = warm(server.listen())) {
            String list = client.exchange(LIST);
            client.send(LIST + get("/slow") + LIST + get("/other") + LIST);
            assertEquals(list, client.read());
            assertTrue(client.readHead().contains("chunked"));
            server.call(() -> Future.succeededFuture(released.tryComplete()));
            assertEquals("5\r\nbegin\r\n0\r\n\r\n", client.readHead());
            assertEquals(list, client.read());
            assertTrue(client.read().contains("/other"));
            assertEquals(list, client.read());

            long before = hits();
            assertEquals(list, client.exchange(LIST));
            assertTrue(client.exchange(get("/other")).contains("/other"));
            assertTrue(hits() > before);
        }
    }

    @Test
    void nothingFollowsTheLastResponseOfAConnection() throws IOException {
        int port = server.listen();
        for (String last : List.of(get("/last"), get("/list", "Connection: close"), get("/list", "no colon"))) {
            try (Http1Connection client = warm(port)) {
                client.exchange(last + LIST);
                while (!client.read().isEmpty()) {}
                assertEquals(0, hits(), last);
            }
        }
    }

    @Test
    void aClientThatDoesNotReadGetsBackPressure() throws IOException {
        int requests = 1_000;
        String large = get("/list?pairs=8000");
        try (Http1Connection client = connect(server.listen())) {
            String response = client.exchange(large);
            client.send(large.repeat(requests));
            server.until(
                    "the server waits for the client", () -> server.memory().heldBytes() > 0);
            assertTrue(server.call(() -> Future.succeededFuture(server.memory().heldBytes())) < 1_000_000);
            for (int i = 0; i < requests; i++) {
                assertEquals(response, client.read());
            }
            server.until("the memory is released", () -> server.memory().heldBytes() == 0);
        }
    }

    @Test
    void servesNothingWhileClientsHoldTooMuchMemory() throws IOException {
        int port = server.limit(100, new ClientMemoryLimiter.Limits(100, 1_000_000), 1)
                .listen();
        try (Http1Connection client = warm(port)) {
            client.exchange(get("/memory"));
            client.exchange(LIST);
            assertEquals(0, hits());
        }
    }

    @Test
    void aReplyEndsTheIdleTimeOfItsConnection() throws IOException {
        var connection = new ConnectionTimeouts[1];
        server.http(request -> {
            connection[0] = ConnectionTimeouts.ofConnectionBeingRead();
            respond(request);
        });
        try (Http1Connection client = warm(server.listen())) {
            long beforeNanos = server.call(() -> Future.succeededFuture(System.nanoTime()));
            long idleNanos = connection[0].idleNanos(beforeNanos);
            client.exchange(LIST);
            assertEquals(1, hits());
            assertTrue(connection[0].idleNanos(beforeNanos) < idleNanos);
            assertFalse(connection[0].hasCalls());
        }
    }
}
