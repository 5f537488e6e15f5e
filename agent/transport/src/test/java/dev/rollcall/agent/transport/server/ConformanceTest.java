package dev.rollcall.agent.transport.server;

import static dev.rollcall.agent.transport.server.RawConnection.get;
import static io.netty.handler.codec.http2.Http2Flags.ACK;
import static io.netty.handler.codec.http2.Http2Flags.END_HEADERS;
import static io.netty.handler.codec.http2.Http2Flags.END_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.DATA;
import static io.netty.handler.codec.http2.Http2FrameTypes.GO_AWAY;
import static io.netty.handler.codec.http2.Http2FrameTypes.HEADERS;
import static io.netty.handler.codec.http2.Http2FrameTypes.PING;
import static io.netty.handler.codec.http2.Http2FrameTypes.PUSH_PROMISE;
import static io.netty.handler.codec.http2.Http2FrameTypes.RST_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.SETTINGS;
import static io.netty.handler.codec.http2.Http2FrameTypes.WINDOW_UPDATE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.handler.codec.http2.Http2Error;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Regression tests for defects that h2spec found. h2spec 2.2.1 passes against an agent, except for four cases in which RFC 9113 allows
 * what the server does. With gRPC calls, it also reports calls that end sooner than it expects.
 *
 * <ul>
 *   <li>3.5 (2): an invalid preface gets an HTTP/1.1 response, and the connection is closed. 3.4: "an invalid preface indicates that
 *       the peer is not using HTTP/2".
 *   <li>5.1 (6): a second header block after END_STREAM gets PROTOCOL_ERROR while the response is not complete. 8.1 and 8.1.1: trailers
 *       with pseudo-header fields are malformed, which is a stream error of that type.
 *   <li>5.1 (12): HEADERS on a closed stream get a stream error. 5.1: an endpoint "MAY treat" them as a connection error.
 *   <li>5.1.1 (2): a stream identifier below the last one gets the same error, since the last one "implicitly closes" that stream.
 * </ul>
 *
 * <p>With a heap below 128 MiB, 6.9.2 (1) fails as well: h2spec expects an acknowledgement, but first gets a second SETTINGS frame with
 * the window of plain HTTP/2. 6.5: such frames "MAY be sent at any other time by either endpoint".
 */
class ConformanceTest {
    private final TestServer server = new TestServer();
    private int port;

    @BeforeEach
    void listen() {
        port = server.listen();
    }

    @AfterEach
    void close() {
        server.close();
    }

    private interface Frames {
        void send(RawConnection client) throws Exception;
    }

    /** Sends frames before the first request, while the protocol is not detected yet. */
    private void assertGoAway(Http2Error code, Frames frames) throws Exception {
        try (RawConnection client = new RawConnection(port, 65_535)) {
            frames.send(client);
            RawConnection.Frame frame = client.next();
            while (frame.type() != GO_AWAY) {
                frame = client.next();
            }
            assertEquals(code, frame.error());
        }
    }

    /** RFC 9113, 5.1: an idle stream may receive HEADERS and PRIORITY only. */
    @Test
    void framesOnIdleStreamsAreConnectionErrors() throws Exception {
        assertGoAway(Http2Error.PROTOCOL_ERROR, client -> client.sendNumber(RST_STREAM, 1, 8));
        assertGoAway(Http2Error.PROTOCOL_ERROR, client -> client.sendNumber(WINDOW_UPDATE, 1, 100));
        assertGoAway(Http2Error.PROTOCOL_ERROR, client -> client.send(DATA, 0, 1, new byte[1]));
    }

    /** RFC 9113, 8.4. */
    @Test
    void pushPromiseFromAClientIsAConnectionError() throws Exception {
        assertGoAway(Http2Error.PROTOCOL_ERROR, client -> client.send(PUSH_PROMISE, END_HEADERS, 1, new byte[4]));
    }

    /** RFC 9113, 6.9.1. */
    @Test
    void connectionWindowOverflowIsAConnectionError() throws Exception {
        assertGoAway(Http2Error.FLOW_CONTROL_ERROR, client -> {
            client.sendNumber(WINDOW_UPDATE, 0, Integer.MAX_VALUE);
            client.sendNumber(WINDOW_UPDATE, 0, Integer.MAX_VALUE);
        });
    }

    /** RFC 9113, 6.5.3. The settings are sent before the protocol is known, and must not be sent again by the codec that takes over. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void settingsAreSentOnceAndEachSettingsFrameIsAcknowledgedOnce(boolean grpc) throws Exception {
        try (RawConnection client = new RawConnection(port, 65_535)) {
            client.send(SETTINGS, 0, 0);
            List<Integer> flags = new ArrayList<>();
            while (flags.size() < 3) {
                flags.add(client.next(SETTINGS).flags());
            }
            client.send(SETTINGS, ACK, 0);
            client.send(
                    HEADERS, END_HEADERS | END_STREAM, 1, grpc ? client.call(TestService.GET) : client.block(get()));
            client.send(SETTINGS, 0, 0);
            client.send(PING, 0, 0, new byte[8]);
            RawConnection.Frame frame = client.next();
            for (; frame.type() != PING; frame = client.next()) {
                if (frame.type() == SETTINGS) {
                    flags.add(frame.flags());
                }
            }
            int ack = ACK;
            assertEquals(List.of(0, ack, ack, ack), flags);
        }
    }

    /** RFC 9113, 5.1.2. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void streamsBeyondTheAdvertisedLimitAreRefused(boolean grpc) throws Exception {
        int maxStreams = 5;
        server.http(request -> {});
        int limited =
                server.listen(server.ready(), new ConnectionLimits(maxStreams, 1_000, 30_000, KeepaliveTimes.DEFAULT));
        try (RawConnection client = new RawConnection(limited, 65_535)) {
            client.next(SETTINGS);
            client.send(SETTINGS, ACK, 0);
            int flags = grpc ? END_HEADERS : END_HEADERS | END_STREAM;
            for (int i = 0; i <= maxStreams; i++) {
                client.send(HEADERS, flags, 2 * i + 1, grpc ? client.call(TestService.WATCH) : client.block(get()));
            }
            RawConnection.Frame refused = client.next(RST_STREAM);
            assertEquals(2 * maxStreams + 1, refused.stream());
            assertEquals(Http2Error.REFUSED_STREAM, refused.error());
        }
    }

    /** RFC 7541, 4.2. */
    @Test
    void headersConfirmTheSizeOfTheHeaderTable() throws Exception {
        try (RawConnection client = new RawConnection(port, 65_535)) {
            for (int stream = 1; stream <= 7; stream += 2) {
                if (stream == 5) {
                    client.setHeaderTableSize(0);
                }
                client.send(HEADERS, END_HEADERS, stream, client.call(TestService.PUT));
                client.sendMessage(stream, TestService.put("k", 1));
                assertEquals(
                        "200",
                        String.valueOf(client.headers(client.next(HEADERS)).status()));
                assertEquals(
                        "0", String.valueOf(client.headers(client.next(HEADERS)).get("grpc-status")));
            }
        }
    }

    /** RFC 9113, 3.4: what does not begin with the preface is not HTTP/2. */
    @Test
    void connectionWithAnInvalidPrefaceIsClosed() throws Exception {
        String response = RawConnection.exchange(port, "INVALID CONNECTION PREFACE\r\n\r\n");
        assertTrue(response.isEmpty() || response.startsWith("HTTP/1."), response);
    }

    /** RFC 9113, 5.1: the connection and its other streams go on. */
    @Test
    void headersOnAClosedStreamAreAStreamError() throws Exception {
        try (RawConnection client = new RawConnection(port, 65_535)) {
            int flags = END_HEADERS | END_STREAM;
            client.send(HEADERS, flags, 5, client.call(TestService.GET));
            assertTrue(client.next(HEADERS).ends());
            for (int closed : new int[] {5, 3}) {
                client.send(HEADERS, flags, closed, client.call(TestService.GET));
                RawConnection.Frame reset = client.next(RST_STREAM);
                assertEquals(closed, reset.stream());
                assertEquals(Http2Error.STREAM_CLOSED, reset.error());
            }
            client.send(HEADERS, flags, 7, client.call(TestService.GET));
            assertEquals(7, client.next(HEADERS).stream());
        }
    }
}
