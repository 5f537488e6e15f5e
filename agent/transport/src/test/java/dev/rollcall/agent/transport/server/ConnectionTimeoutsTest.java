package dev.rollcall.agent.transport.server;

import static io.netty.handler.codec.http2.Http2Flags.ACK;
import static io.netty.handler.codec.http2.Http2Flags.END_HEADERS;
import static io.netty.handler.codec.http2.Http2Flags.END_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.GO_AWAY;
import static io.netty.handler.codec.http2.Http2FrameTypes.HEADERS;
import static io.netty.handler.codec.http2.Http2FrameTypes.PING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.TcpKeepAlive;
import io.vertx.core.http.HttpServerRequest;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Tests the timeouts of inactive clients in every protocol, on ports with and without gRPC. */
class ConnectionTimeoutsTest {
    private static final int GET_FLAGS = END_HEADERS | END_STREAM;
    private static final int TIMEOUT_MS = 30_000;

    private final TestServer server = new TestServer(1).http(ConnectionTimeoutsTest::respond);

    @AfterEach
    void close() {
        server.close();
    }

    private int serve(@Nullable ReadinessGate gate, long firstRequestMs, KeepaliveTimes keepalive) {
        return server.listen(gate, new ConnectionLimits(1_000, 1_000, firstRequestMs, keepalive));
    }

    private static void respond(HttpServerRequest request) {
        if ("/events".equals(request.path())) {
            request.response().setChunked(true).write("event");
            request.response().exceptionHandler(gone -> {});
        } else {
            request.body().onSuccess(body -> request.response().end("done"));
        }
    }

    /** A client whose host has vanished sends nothing, and its connection would stay open. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void connectionsUseTcpKeepAlive() throws Exception {
        int port = serve(server.ready(), TIMEOUT_MS, KeepaliveTimes.DEFAULT);
        try (Socket silent = new Socket(InetAddress.getLoopbackAddress(), port)) {
            server.until("the connection has a timer", () -> TcpKeepAlive.isEnabled(port));
            assertTrue(silent.isConnected());
        }
    }

    @Test
    void http2ClientsThatDoNotAcknowledgePingsAreDisconnected() throws Exception {
        KeepaliveTimes keepalive = new KeepaliveTimes(5_000, 20, 20);
        for (int port : List.of(serve(server.ready(), TIMEOUT_MS, keepalive), serve(null, TIMEOUT_MS, keepalive))) {
            try (RawConnection silent = new RawConnection(port, 65_535);
                    RawConnection plain = new RawConnection(port, 65_535)) {
                plain.send(HEADERS, GET_FLAGS, 1, plain.block(RawConnection.get()));
                for (RawConnection client : List.of(silent, plain)) {
                    assertEquals(0, client.next(PING).flags());
                    assertThrows(EOFException.class, () -> client.next(GO_AWAY));
                }
            }
        }
    }

    /** Clients may connect long before their first call. */
    @Test
    void anAcknowledgedPingKeepsTheConnectionOpen() throws Exception {
        int port = serve(server.ready(), TIMEOUT_MS, new KeepaliveTimes(5_000, 20, TIMEOUT_MS));
        try (RawConnection client = new RawConnection(port, 65_535)) {
            client.send(PING, ACK, 0, client.next(PING).payload());
            client.send(HEADERS, GET_FLAGS, 1, client.call(TestService.GET));
            assertEquals(1, client.next(HEADERS).stream());
        }
    }

    @Test
    void incompleteHttp1RequestsTimeOut() throws Exception {
        for (int port :
                List.of(serve(server.ready(), 50, KeepaliveTimes.DEFAULT), serve(null, 50, KeepaliveTimes.DEFAULT))) {
            assertEquals("", exchange(port, "GET / HTTP/1.1\r\nHost: x\r\n"));
            assertEquals("", exchange(port, "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nbod"));
        }
    }

    @Test
    void idleHttp1ConnectionsAreClosed() throws Exception {
        String responses = exchange(
                serve(server.ready(), 50, KeepaliveTimes.DEFAULT),
                "GET / HTTP/1.1\r\nHost: x\r\n\r\n".repeat(2) + "GET");
        assertEquals(3, responses.split("done", -1).length, responses);
    }

    /** An event stream may send nothing for long. */
    @Test
    void responsesHaveNoTimeout() throws Exception {
        int port = serve(server.ready(), 50, KeepaliveTimes.DEFAULT);
        try (Socket events = connect(port, "GET /events HTTP/1.1\r\nHost: x\r\n\r\n")) {
            assertTrue(events.getInputStream().read() > 0);
            // Two later connections time out in the meantime.
            exchange(port, "GET / HTTP/1.1\r\nHost: x\r\n\r\n");
            exchange(port, "GET /");
            server.until(
                    "only the event stream is left", () -> server.connections().open() == 1);
        }
    }

    /** Returns what the server sends until it closes the connection. */
    private String exchange(int port, String request) throws IOException {
        try (Socket socket = connect(port, request)) {
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    private Socket connect(int port, String request) {
        return server.beforeTimeouts(() -> {
            Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
            socket.setSoTimeout(TIMEOUT_MS);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return socket;
        });
    }
}
