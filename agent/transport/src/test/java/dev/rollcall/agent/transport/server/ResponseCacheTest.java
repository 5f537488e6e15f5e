package dev.rollcall.agent.transport.server;

import static dev.rollcall.agent.transport.net.Http1Connection.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.transport.net.Http1Connection;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.SocketFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the response cache over sockets, with a handler that allows caching every response. */
class ResponseCacheTest {
    private static final String LIST = get("/list");

    private final TestServer server = new TestServer(1).http(this::respond);
    private final AtomicInteger version = new AtomicInteger();
    private final AtomicInteger handled = new AtomicInteger();
    private final Promise<Void> released = Promise.promise();

    @AfterEach
    void close() {
        server.close();
    }

    private void respond(HttpServerRequest request) {
        handled.incrementAndGet();
        int sent = version.get();
        ClientConnections.cacheResponse(request, () -> version.get() == sent);
        HttpServerResponse response = request.response().putHeader("X-Version", Integer.toString(sent));
        switch (Objects.requireNonNull(request.path())) {
            case "/slow" -> {
                response.setChunked(true).write("begin");
                released.future().onSuccess(done -> response.end());
            }
            case "/missing" -> response.setStatusCode(404).end("missing");
            case "/last" ->
                response.putHeader("Connection", "close")
                        .end("last")
                        .onComplete(done -> request.connection().close());
            case "/memory" -> {
                Objects.requireNonNull(ClientConnections.memoryOf(request)).hold(800_000);
                response.setStatusCode(202).end();
            }
            default -> response.end(request.uri() + "é".repeat(Integer.parseInt(request.getParam("pairs", "1"))));
        }
    }

    private static Http1Connection connect(int port) throws IOException {
        return new Http1Connection(SocketFactory.getDefault(), port);
    }

    /** Returns a connection on which the next {@link #LIST} is a hit. */
    private Http1Connection warm(int port) throws IOException {
        Http1Connection client = connect(port);
        client.exchange(LIST);
        return client;
    }

    private long hits() {
        return server.memory().cacheHits();
    }

    @Test
    void repeatsAResponseByteForByteWhileItIsValid() throws IOException {
        try (Http1Connection client = connect(server.listen())) {
            String first = client.exchange(LIST);
            assertEquals(first, client.exchange(LIST));
            assertEquals(first, client.exchange(get("/list", "Traceparent: 00-1-2-01")));
            assertEquals(1, handled.get());

            version.incrementAndGet();
            String second = client.exchange(LIST);
            assertEquals(first.replace("Version: 0", "Version: 1"), second);
            assertEquals(second, client.exchange(LIST));
            assertEquals(2, handled.get());
            assertEquals(3, hits());
        }
    }

    @Test
    void passesOnEveryRequestThatDiffers() throws IOException {
        int port = server.listen();
        for (String request : List.of(
                get("/list?a"),
                get("/list", "Origin: http://other"),
                get("/list", "Host: other"),
                get("/list", "Connection: close"),
                get("/list", "Content-Type: application/grpc"),
                get("/list", "no colon"),
                get("/list", "Traceparent: " + "x".repeat(20_000)),
                LIST.replace("localhost", "other"),
                LIST.replace("GET", "HEAD"),
                LIST.replace("GET", "DELETE"),
                LIST.replace("1.1", "1.0"))) {
            try (Http1Connection client = warm(port);
                    Http1Connection fresh = connect(port)) {
                assertEquals(client.exchange(request), fresh.exchange(request), request);
                assertEquals(0, hits(), request);
            }
        }
    }

    @Test
    void neverCachesUnusualRequestsOrResponses() throws IOException {
        try (Http1Connection client = connect(server.listen())) {
            for (String request : List.of(
                    get("/missing"),
                    get("/list?pairs=" + ResponseCacheHandler.MAX_BODY_BYTES),
                    get("/list", "Cookie: " + "x".repeat(ResponseCacheHandler.MAX_KEY_LENGTH)),
                    get("/list", "Content-Length: 2") + "ab",
                    get("/list", "Transfer-Encoding: chunked") + "0\r\n\r\n",
                    get("/list", "Expect: 100-continue"),
                    get("/list", "Upgrade: websocket"),
                    LIST.replace("GET", "HEAD"))) {
                assertEquals(client.exchange(request), client.exchange(request));
            }
            assertEquals(0, server.memory().cachedBytes());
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
    void evictsTheLeastRecentlyUsedResponsesOnlyForRepeatedRequests() throws IOException {
        int port = server.limit(100, new ClientMemoryLimiter.Limits(100, 32 * 10_000), 1)
                .listen();
        try (Http1Connection client = warm(port)) {
            for (int i = 0; i < 50; i++) {
                client.exchange(get("/list?" + i));
                client.exchange(get("/list?" + i));
                client.exchange(LIST);
                assertTrue(server.memory().cachedBytes() <= 10_000);
            }
            for (int i = 0; i < 50; i++) {
                client.exchange(get("/list?once" + i));
            }
            long before = hits();
            client.exchange(get("/list?0"));
            assertEquals(before, hits());
            client.exchange(LIST);
            client.exchange(get("/list?49"));
            assertEquals(before + 2, hits());
        }
    }

    @Test
    void serversShareNoResponses() throws IOException {
        try (Http1Connection first = warm(server.listen());
                Http1Connection second = connect(server.listen())) {
            second.exchange(get("/other"));
            assertEquals(first.exchange(LIST), second.exchange(LIST));
            assertEquals(1, hits());
        }
    }

    @Test
    void aHitEndsTheIdleTimeOfItsConnection() throws IOException {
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
