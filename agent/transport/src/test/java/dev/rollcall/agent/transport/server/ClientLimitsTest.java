package dev.rollcall.agent.transport.server;

import static dev.rollcall.agent.transport.server.RawConnection.get;
import static io.netty.handler.codec.http2.Http2Flags.END_HEADERS;
import static io.netty.handler.codec.http2.Http2Flags.END_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.DATA;
import static io.netty.handler.codec.http2.Http2FrameTypes.HEADERS;
import static io.netty.handler.codec.http2.Http2FrameTypes.RST_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.WINDOW_UPDATE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.GrpcClient;
import dev.rollcall.agent.transport.channel.GrpcTarget;
import dev.rollcall.client.fixture.GrpcMessages;
import io.netty.handler.codec.http2.Http2Headers;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Tests the limits of connections, open calls and memory that hold for all clients together. */
class ClientLimitsTest {
    private static final int VALUE_BYTES = 100_000;
    private static final int PAGE_BYTES = 50_000;
    private static final int BODY_BYTES = 16 << 10;

    private final TestServer server = new TestServer();
    private final TestService service = server.service;
    private final GrpcClient clients = new GrpcClient(1);
    private final List<GrpcChannel> nonReading = new ArrayList<>();

    private Handler<HttpServerRequest> plain = request -> request.response().end(Buffer.buffer(new byte[PAGE_BYTES]));

    @AfterEach
    void close() {
        clients.close();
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

    private GrpcChannel client(int port) {
        return TestServer.await(
                Future.fromCompletionStage(clients.connect(new Local("127.0.0.1", port, false, "localhost"))));
    }

    /** Begins a call on its own connection, whose window is so small that responses wait in the server. */
    private TestCall beginNonReading(int port, String path) {
        GrpcChannel channel = TestServer.await(Future.fromCompletionStage(
                clients.connectWithFixedWindow(new Local("127.0.0.1", port, false, "localhost"), 100)));
        nonReading.add(channel);
        return new TestCall(channel, path);
    }

    private static TestCall beginPut(GrpcChannel client, int bytes) {
        return new TestCall(client, TestService.PUT).send(TestService.put("k", bytes));
    }

    private static void put(GrpcChannel client, int bytes) {
        beginPut(client, bytes).awaitResponse();
    }

    private static void assertFails(Executable call) {
        assertThrows(AssertionError.class, call);
    }

    private boolean isAllReleased() {
        return server.memory().heldBytes() == 0 && server.memory().openCalls() == 0;
    }

    @Test
    void connectionsBeyondTheLimitAreClosed() {
        int port = serve(2, 100, 1 << 20);
        GrpcChannel first = client(port);
        GrpcChannel second = client(port);
        put(first, 10);
        put(second, 10);
        assertFails(() -> put(client(port), 10));
        put(first, 10);
        second.close();
        server.until("the connection is closed", () -> server.connections().open() == 1);
        put(client(port), 10);
        assertTrue(server.connections().refused() >= 1);
    }

    /** Near the limit, connections without a call are closed, so that new clients can connect. */
    @Test
    void idleConnectionsAreClosedNearTheLimit() throws Exception {
        int max = 64;
        int port = serve(max, 100, 1 << 20);
        Promise<Void> hold = service.holdPuts();
        TestCall inFlight = beginPut(client(port), 10);
        server.until("the put is in progress", () -> service.puts.get() == 1);
        List<RawConnection> idle = new ArrayList<>();
        try {
            while (idle.size() < max - 1) {
                idle.add(new RawConnection(port, 65_535));
            }
            server.until(
                    "an idle connection is closed", () -> server.connections().open() < max);
            hold.complete();
            inFlight.awaitResponse();
        } finally {
            for (RawConnection each : idle) {
                each.close();
            }
        }
    }

    @Test
    void callsBeyondTheLimitAreRefused() {
        GrpcChannel client = client(serve(10, 2, 1 << 20));
        service.holdPuts();
        beginPut(client, 10);
        beginPut(client, 10);
        server.until("both are open", () -> service.puts.get() == 2);
        assertEquals(2, server.memory().openCalls());
        assertFails(() -> put(client, 10));
        assertEquals(2, service.puts.get());
        assertEquals(1, server.memory().refusedCalls());
    }

    @Test
    void aMessageMayTakeMoreMemoryThanTheShareOfItsEventLoop() {
        GrpcChannel client = client(serve(10, 100, 10 * VALUE_BYTES, 4));
        put(client, 5 * VALUE_BYTES);
    }

    /** When there is no memory left, connections that do not read are closed, and their memory is released. */
    @Test
    void connectionsThatDoNotReadResponsesAreClosed() {
        int port = serve(100, 1_000, 10 * VALUE_BYTES);
        GrpcChannel reader = client(port);
        put(reader, VALUE_BYTES);
        getFifteenTimes(port);
        ClientMemoryLimiter memory = server.memory();
        server.until("a connection is closed", () -> memory.closedConnections() > 0);
        // Calls of the other connections can still arrive, and take the memory again.
        server.until(
                "responses are accepted",
                () -> new TestCall(reader, TestService.GET)
                        .send(TestService.key("k"))
                        .awaitSuccess());
        nonReading.forEach(GrpcChannel::close);
        server.until("all memory is released", this::isAllReleased);
    }

    /** The task that sends more waits again and again, each time while it runs. */
    @Test
    void aStreamSendsAsFastAsItsClientReads() {
        GrpcChannel client = client(serve(10, 100, 100 * VALUE_BYTES));
        put(client, VALUE_BYTES);
        assertReceivesCopies(client);
        assertEquals(0, server.memory().closedConnections());
    }

    @Test
    void aStreamContinuesWhenOtherClientsReleaseMemory() {
        int port = serve(100, 1_000, 10 * VALUE_BYTES);
        GrpcChannel client = client(port);
        put(client, VALUE_BYTES);
        getFifteenTimes(port);
        server.until(
                "there is no more memory for responses", () -> server.memory().refusedCalls() > 0);
        assertReceivesCopies(client);
        nonReading.forEach(GrpcChannel::close);
    }

    private static void assertReceivesCopies(GrpcChannel client) {
        Buffer copies = new TestCall(client, TestService.COPY)
                .send(TestService.key("k"))
                .awaitResponse();
        assertEquals(TestService.COPIES * VALUE_BYTES, copies.length());
    }

    /** Plain HTTP/2 requests count as well. */
    @Test
    void plainConnectionsThatDoNotReadResponsesAreClosed() throws Exception {
        int port = serve(100, 1_000, 20 * PAGE_BYTES);
        ClientMemoryLimiter memory = server.memory();
        try (RawConnection silent = new RawConnection(port, 0)) {
            silent.sendRepeatedly(
                    30, i -> RawConnection.frame(HEADERS, END_HEADERS | END_STREAM, 2 * i + 1, silent.block(get())));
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
            silent.send(HEADERS, END_HEADERS | END_STREAM, 1, first);
            byte[] next = silent.block(get());
            silent.sendRepeatedly(
                    requests - 1, i -> RawConnection.frame(HEADERS, END_HEADERS | END_STREAM, 2 * i + 3, next));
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
                reader.send(HEADERS, END_HEADERS | END_STREAM, id, reader.block(get()));
                reader.sendNumber(WINDOW_UPDATE, 0, PAGE_BYTES);
                String status =
                        String.valueOf(reader.headers(reader.next(HEADERS)).status());
                assertEquals("200", status, "request " + i);
                while (!reader.next(DATA).ends()) {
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
                client.send(HEADERS, END_HEADERS | END_STREAM, id, client.block(get()));
            }
            RawConnection.Frame refused = client.next(HEADERS);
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
        AtomicLong held = new AtomicLong();
        plain = request -> {
            held.set(server.memory().heldBytes());
            request.body().onSuccess(body -> request.response().end());
        };
        int port = serve(100, 1_000, 8 * BODY_BYTES);
        try (RawConnection silent = new RawConnection(port, 0)) {
            silent.sendRepeatedly(
                    20, i -> RawConnection.frame(HEADERS, END_HEADERS, 2 * i + 1, silent.block(get().method("POST"))));
            Set<Integer> refused = new HashSet<>();
            Set<Integer> reset = new HashSet<>();
            while (reset.size() < 12) {
                RawConnection.Frame frame = silent.next();
                if (frame.type() == HEADERS) {
                    assertEquals("503", String.valueOf(silent.headers(frame).status()));
                    refused.add(frame.stream());
                } else if (frame.type() == RST_STREAM) {
                    reset.add(frame.stream());
                }
            }
            assertEquals(refused, reset);
            assertEquals(8 * BODY_BYTES, held.get());
            assertTrue(server.memory().heldBytes() <= held.get(), "refused requests hold memory");
            server.until("the connection is closed", () -> server.memory().closedConnections() > 0);
        }
        server.until("all memory is released", this::isAllReleased);
        assertEquals(1, server.memory().closedConnections());
    }

    /** HPACK encodes a repeated header in a few bytes, but each request holds all of it. */
    @Test
    void longHeadersOfPlainRequestsHoldMemory() throws Exception {
        AtomicLong held = new AtomicLong();
        plain = request -> held.set(server.memory().heldBytes());
        int port = serve(100, 1_000, 100_000);
        try (RawConnection client = new RawConnection(port, 0)) {
            Http2Headers headers = get().set("x-long", "l".repeat(10_000));
            client.sendRepeatedly(
                    10, i -> RawConnection.frame(HEADERS, END_HEADERS | END_STREAM, 2 * i + 1, client.block(headers)));
            assertEquals(
                    "503", String.valueOf(client.headers(client.next(HEADERS)).status()));
            assertTrue(held.get() >= 70_000, () -> held + " bytes are held");
        }
        server.until("all memory is released", this::isAllReleased);
    }

    /** Reads of a value of {@link #VALUE_BYTES} whose responses the client does not read. */
    private void getFifteenTimes(int port) {
        for (int i = 0; i < 15; i++) {
            beginNonReading(port, TestService.GET).send(TestService.key("k"));
        }
    }

    /** A quarter of the memory is reserved for requests, so that slow readers do not block writers. */
    @Test
    void unreadResponsesDoNotBlockRequests() {
        int port = serve(100, 1_000, 10 * VALUE_BYTES);
        GrpcChannel writer = client(port);
        put(writer, VALUE_BYTES);
        getFifteenTimes(port);
        server.until(
                "there is no more memory for responses", () -> server.memory().refusedCalls() > 0);
        put(writer, VALUE_BYTES);
        nonReading.forEach(GrpcChannel::close);
    }

    /** Only the call is refused; the other calls of its connection continue. */
    @Test
    void incompleteMessagesBeyondTheMemoryAreRefused() {
        int port = serve(100, 1_000, 35_000);
        byte[] half = Arrays.copyOf(GrpcMessages.framed(TestService.put("k", 10_000)), 6_000);
        for (int i = 0; i < 3; i++) {
            beginNonReading(port, TestService.PUT).write(half, false);
        }
        Http2Headers refused =
                beginNonReading(port, TestService.PUT).write(half, false).awaitHeaders();
        assertEquals(TestService.OVERLOADED.code(), refused.getInt("grpc-status", -1));
        assertEquals(1, server.memory().refusedCalls());
        assertEquals(0, service.puts.get());
        nonReading.forEach(GrpcChannel::close);
        server.until("all memory is released", this::isAllReleased);
    }

    /** A call that outlives its request must not keep half a message, which nothing would complete or limit. */
    @Test
    void requestThatEndsWithinAMessageFails() throws Exception {
        try (RawConnection client = new RawConnection(serve(100, 1_000, 1 << 20), 65_535)) {
            client.send(HEADERS, END_HEADERS, 1, client.call(TestService.WATCH));
            client.send(DATA, END_STREAM, 1, new byte[] {0, 0, 1, 0, 0});
            assertEquals(
                    "13", String.valueOf(client.headers(client.next(HEADERS)).get("grpc-status")));
        }
        assertEquals(0, service.openStreams.get());
    }

    /** An incomplete message counts as held memory until it is complete or its call is reset. */
    @Test
    void incompleteMessagesHoldMemory() {
        int port = serve(100, 1_000, 1 << 20);
        ClientMemoryLimiter memory = server.memory();
        byte[] message = GrpcMessages.framed(TestService.put("k", VALUE_BYTES));
        TestCall call = beginNonReading(port, TestService.PUT);
        call.write(Arrays.copyOfRange(message, 0, 3), false);
        call.write(Arrays.copyOfRange(message, 3, 50_000), false);
        server.until("half of it counts", () -> memory.heldBytes() > 30_000);
        call.write(Arrays.copyOfRange(message, 50_000, message.length), false);
        server.until("all of it counts", () -> memory.heldBytes() >= VALUE_BYTES);
        call.write(new byte[0], true);
        server.until("it is complete", () -> service.puts.get() == 1 && memory.heldBytes() == 0);
        TestCall reset = beginNonReading(port, TestService.PUT);
        reset.write(Arrays.copyOfRange(message, 0, 60_000), false);
        server.until("the second counts", () -> memory.heldBytes() > 30_000);
        reset.cancel();
        server.until("it is released", () -> memory.heldBytes() == 0);
    }

    private record Local(String host, int port, boolean tls, String authority) implements GrpcTarget {}
}
