package dev.rollcall.agent.transport.server;

import static io.netty.handler.codec.http2.Http2FrameTypes.GO_AWAY;
import static io.netty.handler.codec.http2.Http2FrameTypes.HEADERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.handler.codec.http2.Http2Flags;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that health probes are served while all client connections have a request in progress. */
class ProbeConnectionTest {
    private static final int MAX = 16;
    private static final int WHOLE_REQUEST = Http2Flags.END_HEADERS | Http2Flags.END_STREAM;

    private final TestServer server = new TestServer();
    private final List<Socket> sockets = new ArrayList<>();
    private final AtomicInteger waiting = new AtomicInteger();
    private final int port = server.limit(MAX, new ClientMemoryLimiter.Limits(1, 1 << 20), 1)
            .http(request -> {
                if (request.path().equals("/livez")) {
                    request.response().end("ok");
                } else {
                    waiting.incrementAndGet();
                }
            })
            .listen();

    @BeforeEach
    void useAllConnectionsAndCalls() throws IOException {
        for (int i = 1; i < MAX; i++) {
            connect().getOutputStream().write(request("/wait").getBytes(StandardCharsets.US_ASCII));
        }
        RawConnection http2 = new RawConnection(port, 65_535);
        server.closeLater(() -> server.vertx.executeBlocking(() -> {
            http2.close();
            return null;
        }));
        http2.send(HEADERS, WHOLE_REQUEST, 1, http2.block(RawConnection.get()));
        server.until("all requests wait", () -> waiting.get() == MAX);
    }

    @AfterEach
    void close() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        server.close();
    }

    @Test
    void servesProbesAndRefusesOtherRequests() throws IOException {
        String refusal = RawConnection.exchange(port, request("/wait"));
        assertTrue(refusal.startsWith("HTTP/1.1 429") && refusal.contains("(limit 16)"), refusal);
        assertTrue(RawConnection.exchange(port, request("/livez")).endsWith("ok"));
        int metricsPort = server.listen(null, ConnectionLimits.DEFAULT);
        assertTrue(
                RawConnection.exchange(metricsPort, request("/livez?verbose")).endsWith("ok"));

        try (RawConnection probe = new RawConnection(port, 65_535)) {
            probe.send(
                    HEADERS, WHOLE_REQUEST, 1, probe.block(RawConnection.get().path("/livez")));
            assertEquals(
                    "200",
                    Objects.requireNonNull(probe.next(HEADERS).headers())
                            .status()
                            .toString());
        }
        try (RawConnection grpc = new RawConnection(port, 65_535)) {
            grpc.send(HEADERS, WHOLE_REQUEST, 1, grpc.call(TestService.PUT));
            assertEquals(0, ByteBuffer.wrap(grpc.next(GO_AWAY).payload()).getInt(), "last stream that has begun");
        }
        assertEquals(MAX, waiting.get());
        server.until("both refusals are counted", () -> server.connections().refused() == 2);
    }

    @Test
    void silentConnectionsDoNotKeepProbesOut() throws IOException {
        for (int i = 0; i < 10; i++) {
            connect();
        }
        assertTrue(RawConnection.exchange(port, request("/livez")).endsWith("ok"));
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        sockets.add(socket);
        return socket;
    }

    private static String request(String path) {
        return "GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n";
    }
}
