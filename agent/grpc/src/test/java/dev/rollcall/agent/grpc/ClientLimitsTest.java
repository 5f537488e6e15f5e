package dev.rollcall.agent.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpServerRequest;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the limits of connections, open calls and memory that hold for all clients together. */
class ClientLimitsTest {
    private static final int VALUE_BYTES = 100_000;
    private static final int PAGE_BYTES = 50_000;
    private static final int BODY_BYTES = 16 << 10;

    private final TestServer server = new TestServer();
    private final TestService service = server.service;

    private Handler<HttpServerRequest> plain = request -> request.response().end(Buffer.buffer(new byte[PAGE_BYTES]));

    @AfterEach
    void close() {
        server.close();
    }

    private int serve(int maxConnections, int maxCalls, int maxBytes) {
        return serve(maxConnections, maxCalls, maxBytes, 1);
    }

    private int serve(int maxConnections, int maxCalls, int maxBytes, int eventLoops) {
        return server.limit(maxConnections, new ClientMemoryLimiter.Limits(maxCalls, maxBytes), eventLoops)
                .http(request -> plain.handle(request))
                .listen();
    }

    private TestClient client(int port) {
        return TestClient.connect(server, port);
    }

    private static Future<Buffer> put(TestClient client, int bytes) {
        return client.call(TestService.PUT, TestService.put("k", bytes));
    }

    private void assertFails(Supplier<Future<Buffer>> call) {
        assertThrows(AssertionError.class, () -> server.call(call));
    }

    private boolean isAllReleased() {
        return server.memory().heldBytes() == 0 && server.memory().openCalls() == 0;
    }

    @Test
    void connectionsBeyondTheLimitAreClosed() {
        int port = serve(2, 100, 1 << 20);
        TestClient first = client(port);
        TestClient second = client(port);
        server.call(() -> put(first, 10));
        server.call(() -> put(second, 10));
        assertFails(() -> put(client(port), 10));
        server.call(() -> put(first, 10));
        TestServer.await(second.close());
        server.until("the connection is closed", () -> server.connections().open() == 1);
        server.call(() -> put(client(port), 10));
        assertTrue(server.connections().refused() >= 1);
    }

    /** Near the limit, connections without a call are closed, so that new clients can connect. */
    @Test
    void idleConnectionsAreClosedNearTheLimit() throws Exception {
        int max = 64;
        int port = serve(max, 100, 1 << 20);
        Promise<Void> hold = service.holdPuts();
        Future<Buffer> inFlight = begin(() -> put(client(port), 10));
        server.until("the put is in progress", () -> service.puts.get() == 1);
        List<RawConnection> idle = new ArrayList<>();
        try {
            while (idle.size() < max - 1) {
                idle.add(new RawConnection(port, 65_535));
            }
            server.until(
                    "an idle connection is closed", () -> server.connections().open() < max);
            hold.complete();
            TestServer.await(inFlight);
        } finally {
            for (RawConnection each : idle) {
                each.close();
            }
        }
    }

    /** Makes a call that does not end yet. */
    private Future<Buffer> begin(Supplier<Future<Buffer>> call) {
        Promise<Buffer> result = Promise.promise();
        server.vertx.runOnContext(v -> call.get().onComplete(result));
        return result.future();
    }

    @Test
    void callsBeyondTheLimitAreRefused() {
        TestClient client = client(serve(10, 2, 1 << 20));
        service.holdPuts();
        begin(() -> put(client, 10));
        begin(() -> put(client, 10));
        server.until("both are open", () -> service.puts.get() == 2);
        assertEquals(2, server.memory().openCalls());
        assertFails(() -> put(client, 10));
        assertEquals(2, service.puts.get());
        assertEquals(1, server.memory().refusedCalls());
    }

    @Test
    void aMessageMayTakeMoreMemoryThanTheShareOfItsEventLoop() {
        TestClient client = client(serve(10, 100, 10 * VALUE_BYTES, 4));
        server.call(() -> put(client, 5 * VALUE_BYTES));
    }

    /** When there is no memory left, connections that do not read are closed, and their memory is released. */
    @Test
    void connectionsThatDoNotReadResponsesAreClosed() {
        int port = serve(100, 1_000, 10 * VALUE_BYTES);
        TestClient reader = client(port);
        server.call(() -> put(reader, VALUE_BYTES));
        TestClient silent = TestClient.notReading(server, port);
        getFifteenTimes(silent);
        ClientMemoryLimiter memory = server.memory();
        server.until("a connection is closed", () -> memory.closedConnections() > 0);
        server.until("responses are accepted", () -> memory.heldBytes() < memory.maxResponseBytes());
        server.call(() -> reader.call(TestService.GET, TestService.key("k")));
        TestServer.await(silent.close());
        server.until("all memory is released", this::isAllReleased);
    }

    /** The task that sends more waits again and again, each time while it runs. */
    @Test
    void aStreamSendsAsFastAsItsClientReads() {
        TestClient client = client(serve(10, 100, 100 * VALUE_BYTES));
        server.call(() -> put(client, VALUE_BYTES));
        assertEquals(copiesBytes(), server.call(() -> copies(client)).length());
        assertEquals(0, server.memory().closedConnections());
    }

    @Test
    void aStreamContinuesWhenOtherClientsReleaseMemory() {
        int port = serve(100, 1_000, 10 * VALUE_BYTES);
        TestClient client = client(port);
        server.call(() -> put(client, VALUE_BYTES));
        TestClient silent = TestClient.notReading(server, port);
        getFifteenTimes(silent);
        server.until(
                "there is no more memory for responses", () -> server.memory().refusedCalls() > 0);
        assertEquals(copiesBytes(), server.call(() -> copies(client)).length());
        TestServer.await(silent.close());
    }

    private static Future<Buffer> copies(TestClient client) {
        return client.call(TestService.COPY, TestService.key("k"));
    }

    private static int copiesBytes() {
        return TestService.COPIES * TestClient.framed(new byte[VALUE_BYTES]).length();
    }

    /** Plain HTTP/2 requests count as well. */
    @Test
    void plainConnectionsThatDoNotReadResponsesAreClosed() throws Exception {
        int port = serve(100, 1_000, 20 * PAGE_BYTES);
        ClientMemoryLimiter memory = server.memory();
        try (RawConnection silent = new RawConnection(port, 0)) {
            for (int i = 0; i < 30; i++) {
                silent.send(Http2.HEADERS, Http2.END_HEADERS | Http2.END_STREAM, 2 * i + 1, silent.block(get()));
            }
            server.until("a request is refused", () -> memory.refusedCalls() > 0);
            assertTrue(memory.heldBytes() <= 16 * PAGE_BYTES, () -> memory.heldBytes() + " bytes are held");
            server.until("the connection is closed", () -> memory.closedConnections() == 1);
            server.until("all memory is released", this::isAllReleased);
        }
    }

    /**
     * Vert.x notifies each open request of a failed write. If each of many pending writes could fail, a lost connection would block its
     * event loop.
     */
    @Test
    void http1ConnectionsThatDoNotReadResponsesAreClosed() throws Exception {
        plain = request -> request.response().end(Buffer.buffer(new byte[32 << 20]));
        int port = serve(100, 1_000, 1 << 20);
        try (Socket silent = new Socket(InetAddress.getLoopbackAddress(), port)) {
            silent.getOutputStream().write("GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            server.until("the connection is closed", () -> server.memory().closedConnections() == 1);
            server.until("its memory is released", this::isAllReleased);
        }
    }

    @Test
    void requestsLearnOfALostConnectionOnce() throws Exception {
        int requests = 3_000;
        String header = "h".repeat(3_000);
        AtomicInteger begun = new AtomicInteger();
        AtomicInteger failures = new AtomicInteger();
        plain = request -> {
            request.response().exceptionHandler(e -> failures.incrementAndGet());
            request.response()
                    .putHeader("x-long", header + begun.incrementAndGet()) // differs, so that HPACK does not shorten it
                    .setChunked(true)
                    .write("data");
        };
        int port = serve(100, 10_000, 100 << 20);
        try (RawConnection silent = new RawConnection(port, 0)) {
            byte[] first = silent.block(get());
            silent.send(Http2.HEADERS, Http2.END_HEADERS | Http2.END_STREAM, 1, first);
            byte[] next = silent.block(get());
            silent.sendRepeatedly(
                    requests - 1,
                    i -> RawConnection.frame(Http2.HEADERS, Http2.END_HEADERS | Http2.END_STREAM, 2 * i + 3, next));
            server.until("responses wait to be sent", () -> begun.get() > requests / 10);
        }
        server.until("all requests are closed", this::isAllReleased);
        assertTrue(failures.get() <= 2 * requests, failures + " failures of " + requests + " requests");
    }

    @Test
    void responsesThatAreReadHoldNoMemory() throws Exception {
        int port = serve(100, 1_000, 20 * PAGE_BYTES);
        try (RawConnection reader = new RawConnection(port, 1 << 20)) {
            for (int i = 0; i < 50; i++) {
                int id = 2 * i + 1;
                reader.send(Http2.HEADERS, Http2.END_HEADERS | Http2.END_STREAM, id, reader.block(get()));
                reader.sendNumber(Http2.WINDOW_UPDATE, 0, PAGE_BYTES);
                String status = String.valueOf(
                        reader.headers(reader.next(Http2.HEADERS)).status());
                assertEquals("200", status, "request " + i);
                while (!reader.next(Http2.DATA).ends()) {
                    // A response takes several frames.
                }
            }
            server.until("all memory is released", this::isAllReleased);
        }
        assertEquals(0, server.memory().refusedCalls());
    }

    /** A plain request counts as an open call from its beginning to the end of its response. */
    @Test
    void plainRequestsBeyondTheLimitAreRefused() throws Exception {
        BlockingQueue<HttpServerRequest> pending = new LinkedBlockingQueue<>();
        plain = pending::add;
        int port = serve(100, 2, 1 << 20);
        try (RawConnection client = new RawConnection(port, 1 << 20)) {
            for (int id = 1; id <= 5; id += 2) {
                client.send(Http2.HEADERS, Http2.END_HEADERS | Http2.END_STREAM, id, client.block(get()));
            }
            RawConnection.Frame refused = client.next(Http2.HEADERS);
            assertEquals(5, refused.stream());
            assertEquals("503", String.valueOf(client.headers(refused).status()));
            assertEquals(2, server.memory().openCalls());
            for (HttpServerRequest each : List.of(pending.take(), pending.take())) {
                server.call(() -> each.response().end());
            }
            server.until("both are closed", () -> server.memory().openCalls() == 0);
        }
        assertEquals(1, server.memory().refusedCalls());
    }

    /** A request reserves the memory of its largest body when it begins. */
    @Test
    void incompletePlainRequestsHoldMemory() throws Exception {
        plain = request -> request.body().onSuccess(body -> request.response().end());
        int port = serve(100, 1_000, 8 * BODY_BYTES);
        try (RawConnection silent = new RawConnection(port, 0)) {
            for (int id = 1; id <= 39; id += 2) {
                silent.send(Http2.HEADERS, Http2.END_HEADERS, id, silent.block(get().method("POST")));
            }
            Set<Integer> refused = new HashSet<>();
            Set<Integer> reset = new HashSet<>();
            while (reset.size() < 12) {
                RawConnection.Frame frame = silent.next();
                if (frame.type() == Http2.HEADERS) {
                    assertEquals("503", String.valueOf(silent.headers(frame).status()));
                    refused.add(frame.stream());
                } else if (frame.type() == Http2.RST_STREAM) {
                    reset.add(frame.stream());
                }
            }
            assertEquals(refused, reset);
            assertEquals(8 * BODY_BYTES, server.memory().heldBytes());
            server.until("the connection is closed", () -> server.memory().closedConnections() > 0);
        }
        server.until("all memory is released", this::isAllReleased);
        assertEquals(1, server.memory().closedConnections());
    }

    /** HPACK encodes a repeated header in a few bytes, but each request holds all of it. */
    @Test
    void longHeadersOfPlainRequestsHoldMemory() throws Exception {
        plain = request -> {};
        int port = serve(100, 1_000, 100_000);
        try (RawConnection client = new RawConnection(port, 0)) {
            Http2Headers headers = get().set("x-long", "l".repeat(10_000));
            for (int id = 1; id <= 19; id += 2) {
                client.send(Http2.HEADERS, Http2.END_HEADERS | Http2.END_STREAM, id, client.block(headers));
            }
            assertEquals(
                    "503",
                    String.valueOf(client.headers(client.next(Http2.HEADERS)).status()));
            assertTrue(
                    server.memory().heldBytes() >= 70_000, () -> server.memory().heldBytes() + " bytes are held");
        }
        server.until("all memory is released", this::isAllReleased);
    }

    private static Http2Headers get() {
        return new DefaultHttp2Headers().method("GET").scheme("http").path("/").authority("127.0.0.1");
    }

    /** Reads of a value of {@link #VALUE_BYTES} whose responses the client does not read. */
    private void getFifteenTimes(TestClient silent) {
        for (int i = 0; i < 15; i++) {
            server.call(() -> silent.beginPaused(TestService.GET)
                    .compose(call -> call.end(TestClient.framed(TestService.key("k")))));
        }
    }

    /** A quarter of the memory is reserved for requests, so that slow readers do not block writers. */
    @Test
    void unreadResponsesDoNotBlockRequests() {
        int port = serve(100, 1_000, 10 * VALUE_BYTES);
        TestClient writer = client(port);
        server.call(() -> put(writer, VALUE_BYTES));
        TestClient silent = TestClient.notReading(server, port);
        getFifteenTimes(silent);
        server.until(
                "there is no more memory for responses", () -> server.memory().refusedCalls() > 0);
        server.call(() -> put(writer, VALUE_BYTES));
        TestServer.await(silent.close());
    }

    /** Only the call is refused; the other calls of its connection continue. */
    @Test
    void incompleteMessagesBeyondTheMemoryAreRefused() {
        int port = serve(100, 1_000, 35_000);
        TestClient silent = TestClient.notReading(server, port);
        Buffer half = TestClient.framed(TestService.put("k", 10_000)).slice(0, 6_000);
        for (int i = 0; i < 3; i++) {
            server.call(() -> silent.beginPaused(TestService.PUT).compose(call -> call.write(half)));
        }
        HttpClientResponse refused = server.call(() -> silent.beginPaused(TestService.PUT)
                .compose(call -> call.write(half).compose(v -> call.response())));
        assertEquals(Integer.toString(TestService.OVERLOADED.code()), refused.getHeader("grpc-status"));
        assertEquals(1, server.memory().refusedCalls());
        assertEquals(0, service.puts.get());
        TestServer.await(silent.close());
        server.until("all memory is released", this::isAllReleased);
    }

    /** A call that outlives its request must not keep half a message, which nothing would complete or limit. */
    @Test
    void requestThatEndsWithinAMessageFails() throws Exception {
        try (RawConnection client = new RawConnection(serve(100, 1_000, 1 << 20), 65_535)) {
            client.send(Http2.HEADERS, Http2.END_HEADERS, 1, client.call(TestService.WATCH));
            client.send(Http2.DATA, Http2.END_STREAM, 1, new byte[] {0, 0, 1, 0, 0});
            assertEquals(
                    "13",
                    String.valueOf(client.headers(client.next(Http2.HEADERS)).get("grpc-status")));
        }
        assertEquals(0, service.openStreams.get());
    }

    /** An incomplete message counts as held memory until it is complete or its call is reset. */
    @Test
    void incompleteMessagesHoldMemory() {
        TestClient silent = TestClient.notReading(server, serve(100, 1_000, 1 << 20));
        ClientMemoryLimiter memory = server.memory();
        Buffer message = TestClient.framed(TestService.put("k", VALUE_BYTES));
        HttpClientRequest call = server.call(() -> silent.beginPaused(TestService.PUT));
        server.call(() -> call.write(message.slice(0, 3)));
        server.call(() -> call.write(message.slice(3, 50_000)));
        server.until("half of it counts", () -> memory.heldBytes() > 30_000);
        server.call(() -> call.write(message.slice(50_000, message.length())));
        server.until("all of it counts", () -> memory.heldBytes() >= VALUE_BYTES);
        server.call(call::end);
        server.until("it is complete", () -> service.puts.get() == 1 && memory.heldBytes() == 0);
        HttpClientRequest reset = server.call(() -> silent.beginPaused(TestService.PUT));
        server.call(() -> reset.write(message.slice(0, 60_000)));
        server.until("the second counts", () -> memory.heldBytes() > 30_000);
        server.call(() -> reset.reset(8));
        server.until("it is released", () -> memory.heldBytes() == 0);
    }
}
