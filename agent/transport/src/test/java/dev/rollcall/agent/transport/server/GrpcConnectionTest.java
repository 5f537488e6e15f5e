package dev.rollcall.agent.transport.server;

import static io.netty.handler.codec.http2.Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;
import static io.netty.handler.codec.http2.Http2Flags.ACK;
import static io.netty.handler.codec.http2.Http2Flags.END_HEADERS;
import static io.netty.handler.codec.http2.Http2Flags.END_STREAM;
import static io.netty.handler.codec.http2.Http2Flags.PADDED;
import static io.netty.handler.codec.http2.Http2FrameTypes.CONTINUATION;
import static io.netty.handler.codec.http2.Http2FrameTypes.DATA;
import static io.netty.handler.codec.http2.Http2FrameTypes.GO_AWAY;
import static io.netty.handler.codec.http2.Http2FrameTypes.HEADERS;
import static io.netty.handler.codec.http2.Http2FrameTypes.PING;
import static io.netty.handler.codec.http2.Http2FrameTypes.PUSH_PROMISE;
import static io.netty.handler.codec.http2.Http2FrameTypes.RST_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.SETTINGS;
import static io.netty.handler.codec.http2.Http2FrameTypes.WINDOW_UPDATE;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.transport.server.RawConnection.Frame;
import dev.rollcall.client.fixture.GrpcMessages;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2Headers;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests gRPC connections frame by frame: settings, flow control, keepalive, shutdown and protocol errors. */
class GrpcConnectionTest {
    private static final String PUT = TestService.PUT;
    private static final String GET = TestService.GET;
    private static final String WATCH = TestService.WATCH;

    private final TestServer server = new TestServer(1);
    private final TestService service = server.service;
    private int port;

    @BeforeEach
    void listen() {
        port = server.listen();
    }

    @AfterEach
    void close() {
        server.close();
    }

    /** Some clients send no request before they have received the settings and an acknowledgement of theirs. */
    @Test
    void settingsAreSentBeforeTheFirstRequest() throws Exception {
        try (RawConnection client = connect()) {
            assertEquals(SETTINGS, client.next().type());
            Frame acknowledgement = client.next();
            assertEquals(SETTINGS, acknowledgement.type());
            assertEquals(ACK, acknowledgement.flags());
            put(client, 1, "k", 10);
            assertOk(client, 1);
        }
    }

    /** A client that has received settings sends calls, which would be refused. */
    @Test
    void settingsAreDelayedUntilTheServiceIsReady() throws Exception {
        ReadinessGate gate = new ReadinessGate();
        int starting = server.listen(gate, ConnectionLimits.DEFAULT);
        try (RawConnection waiting = new RawConnection(starting, 65_535);
                RawConnection sending = new RawConnection(starting, 65_535)) {
            sending.send(HEADERS, END_HEADERS, 1, sending.call(PUT));
            assertEquals(Http2Error.REFUSED_STREAM, sending.next(RST_STREAM).error());
            assertTrue(waiting.silent());
            gate.open(service.service());
            assertEquals(SETTINGS, waiting.next().type());
            assertEquals(ACK, waiting.next().flags());
            for (RawConnection client : List.of(waiting, sending)) {
                put(client, 3, "k", 10);
                assertOk(client, 3);
            }
        }
    }

    @Test
    void connectionsWithoutARequestAreClosed() throws Exception {
        int limited = server.listen(server.ready(), new ConnectionLimits(1_000, 1_000, 50, KeepaliveTimes.DEFAULT));
        try (RawConnection client = server.beforeTimeouts(() -> new RawConnection(limited, 65_535));
                Socket silent = new Socket(InetAddress.getLoopbackAddress(), limited)) {
            assertTrue(silent.getInputStream().read() < 0);
            assertEquals("", RawConnection.exchange(limited, "PRI * HTTP"));
            put(client, 1, "k", 1);
            assertOk(client, 1);
        }
    }

    @Test
    void requestsMayBeSplitAndPaddedInAnyWay() throws Exception {
        try (RawConnection client = connect()) {
            byte[] block = client.call(PUT);
            byte[] padded = new byte[1 + 5 + 3 + 4];
            padded[0] = 4;
            System.arraycopy(block, 0, padded, 6, 3);
            client.send(HEADERS, PADDED | Http2Flags.PRIORITY, 1, padded);
            client.send(CONTINUATION, 0, 1, Arrays.copyOfRange(block, 3, 5));
            client.send(CONTINUATION, END_HEADERS, 1, Arrays.copyOfRange(block, 5, block.length));
            byte[] message = GrpcMessages.framed(TestService.put("k", 300));
            for (int at = 0; at < message.length; at++) {
                client.send(DATA, PADDED, 1, (byte) 1, message[at], (byte) 0);
                client.send(DATA, 0, 1);
            }
            client.send(99, 0, 1, (byte) 1);
            client.send(DATA, END_STREAM, 1);
            assertOk(client, 1);
            assertEquals(1, service.puts.get());
        }
    }

    @Test
    void aFullStreamWindowBlocksNoOtherStream() throws Exception {
        try (RawConnection client = new RawConnection(port, 100)) {
            put(client, 1, "k", 40_000);
            assertOk(client, 1);
            get(client, 3, "k");
            ByteArrayOutputStream response = new ByteArrayOutputStream();
            response.write(client.next(DATA).payload());
            assertEquals(100, response.size());

            put(client, 5, "other", 1);
            assertOk(client, 5);

            client.sendNumber(WINDOW_UPDATE, 3, 1_000_000);
            Frame frame = client.next();
            for (; !frame.ends(); frame = client.next()) {
                assertEquals(3, frame.stream());
                assertTrue(frame.payload().length <= DEFAULT_MAX_FRAME_SIZE);
                response.write(frame.payload());
            }
            assertTrue(response.size() > 40_000);
            assertEquals("0", client.headers(frame).get("grpc-status").toString());
        }
    }

    /** All streams share the window of the connection, which is 64 KiB until the client increases it. */
    @Test
    void theConnectionWindowLimitsResponses() throws Exception {
        try (RawConnection client = new RawConnection(port, 1 << 20)) {
            put(client, 1, "k", 90_000);
            int sent = assertOk(client, 1);
            get(client, 3, "k");
            while (sent < 65_535) {
                sent += client.next(DATA).payload().length;
            }
            assertEquals(65_535, sent);
            client.send(PING, 0, 0, new byte[8]);
            assertEquals(PING, client.next().type());
            client.sendNumber(WINDOW_UPDATE, 0, 1_000_000);
            assertEquals(
                    "0", client.headers(trailers(client)).get("grpc-status").toString());
        }
    }

    /** The client reads nothing, so that the connection stays busy. */
    @Test
    void callsSendWhileOthersKeepTheConnectionBusy() throws Exception {
        int large = TestService.MAX_MESSAGE_BYTES - 100;
        try (RawConnection client = new RawConnection(port, 1 << 30)) {
            client.sendNumber(WINDOW_UPDATE, 0, 1 << 30);
            put(client, 1, "large", large);
            assertOk(client, 1);
            Promise<Void> hold = service.holdPuts();
            put(client, 3, "small", 1);
            server.until("the put has arrived", () -> service.puts.get() == 2);
            // One write, because a busy connection is not read. The sockets take the first responses, but not eight.
            client.sendRepeatedly(
                    16,
                    i -> i % 2 == 0
                            ? RawConnection.frame(HEADERS, END_HEADERS, i + 5, client.call(GET))
                            : RawConnection.frame(
                                    DATA, END_STREAM, i + 4, GrpcMessages.framed(TestService.key("large"))));
            server.until("all gets are answered", () -> service.gets.get() == 8);
            hold.complete();
            server.until("the put is answered", () -> service.delayedResponses.get() == 1);
            assertTrue(server.memory().heldBytes() > large, "the connection is not busy");
        }
    }

    @Test
    void aConnectionServesTwentyThousandStreams() throws Exception {
        int streams = ConnectionLimits.DEFAULT.maxStreams();
        assertEquals(20_000, streams);
        try (RawConnection client = connect()) {
            byte[] first = client.call(WATCH);
            client.send(HEADERS, END_HEADERS, 1, first);
            byte[] next = client.call(WATCH);
            client.sendRepeatedly(streams - 2, i -> RawConnection.frame(HEADERS, END_HEADERS, 2 * i + 3, next));
            server.until("all streams are open", () -> service.openStreams.get() == streams - 1);
            put(client, 2 * streams - 1, "k", 1);
            assertOk(client, 2 * streams - 1);
        }
        server.until("all streams are cancelled", () -> service.cancelledStreams.get() == streams - 1);
        assertEquals(0, server.memory().openCalls());
    }

    @Test
    void aResetCancelsOneCallOnly() throws Exception {
        try (RawConnection client = connect()) {
            for (int id = 1; id < 200; id += 2) {
                client.send(HEADERS, END_HEADERS, id, client.call(GET));
                client.send(DATA, 0, id, GrpcMessages.framed(TestService.key("k")));
                client.sendNumber(RST_STREAM, id, 8);
            }
            put(client, 201, "k", 1);
            Frame frame = client.next();
            while (frame.stream() != 201 || !frame.ends()) {
                frame = client.next();
            }
            assertEquals("0", client.headers(frame).get("grpc-status").toString());
        }
    }

    /** RFC 9113, 5.1: such frames may have been sent before the reset was received. */
    @Test
    void framesOfAResetStreamAreIgnored() throws Exception {
        try (RawConnection client = connect()) {
            client.send(HEADERS, END_HEADERS, 1, client.call(WATCH));
            client.send(DATA, 0, 1, GrpcMessages.framed(TestService.key("k")));
            client.next(DATA);
            client.sendNumber(RST_STREAM, 1, 8);
            client.send(DATA, 0, 1, GrpcMessages.framed(TestService.key("other")));
            client.sendNumber(WINDOW_UPDATE, 1, 10);
            client.send(HEADERS, END_HEADERS | END_STREAM, 1, client.block(new DefaultHttp2Headers()));
            put(client, 3, "k", 1);
            assertOk(client, 3);
            assertEquals(1, service.cancelledStreams.get());
            assertEquals(0, service.openStreams.get());
        }
    }

    /** A busy client has many requests half sent, and a pause of either side looks like a stall. */
    @Test
    void stalledRequestsAreRefusedAndKeepTheirConnection() throws Exception {
        server.limit(10, new ClientMemoryLimiter.Limits(1_000, 100_000), 1);
        port = server.listen(server.ready(), ConnectionLimits.DEFAULT);
        Promise<Void> hold = service.holdPuts();
        try (RawConnection client = connect()) {
            put(client, 1, "accepted", 1);
            byte[] call = client.call(PUT);
            byte[] part = Arrays.copyOf(GrpcMessages.framed(TestService.put("stalled", 2_000)), 1_900);
            client.sendRepeatedly(60, i -> RawConnection.frame(HEADERS, END_HEADERS, 2 * i + 3, call));
            client.sendRepeatedly(60, i -> RawConnection.frame(DATA, 0, 2 * i + 3, part));
            for (int i = 0; i < 60; i++) {
                assertNotEquals(1, client.next(HEADERS).stream());
            }
            assertEquals(60, server.memory().refusedCalls());

            hold.complete();
            assertOk(client, 1);
            assertEquals(0, server.memory().closedConnections());
        }
    }

    /** A busy client sends the headers of many calls before their messages, which then arrive after the resets of the refused ones. */
    @Test
    void messagesOfRefusedCallsDoNotCloseTheConnection() throws Exception {
        int refused = 1_000;
        server.limit(10, new ClientMemoryLimiter.Limits(1, 1 << 20), 1);
        port = server.listen(server.ready(), new ConnectionLimits(2 * refused, 100, 30_000, KeepaliveTimes.DEFAULT));
        Promise<Void> hold = service.holdPuts();
        try (RawConnection client = connect()) {
            put(client, 1, "accepted", 1);
            byte[] call = client.call(PUT);
            client.sendRepeatedly(refused, i -> RawConnection.frame(HEADERS, END_HEADERS, 2 * i + 3, call));
            client.send(PING, 0, 0, new byte[8]);
            client.next(PING);

            byte[] message = GrpcMessages.framed(TestService.put("refused", 1));
            client.sendRepeatedly(refused, i -> RawConnection.frame(DATA, END_STREAM, 2 * i + 3, message));
            client.send(PING, 0, 0, new byte[8]);
            client.next(PING);

            hold.complete();
            assertOk(client, 1);
            assertEquals(1, service.puts.get());
        }
    }

    /** The client may safely retry calls above the last stream identifier, so every call that has begun must be below it. */
    @Test
    void goAwayNamesTheLastStream() throws Exception {
        Promise<Void> hold = service.holdPuts();
        GrpcServer closing = server.listen(server.ready(), ConnectionLimits.DEFAULT, null);
        try (RawConnection client = new RawConnection(TestServer.port(closing), 65_535)) {
            put(client, 7, "k", 1);
            server.until("the put is in progress", () -> service.puts.get() == 1);
            TestServer.await(closing.close());
            assertGoAway(client, 7, Http2Error.NO_ERROR);
            assertTrue(client.ends());
        }
        hold.complete();
    }

    /** RFC 9113, 6.8: a call that crosses the first GOAWAY is served; a long-lived one does not delay the shutdown. */
    @Test
    void drainingLosesNoCall() throws Exception {
        Promise<Void> hold = service.holdPuts();
        try (RawConnection client = connect()) {
            client.send(HEADERS, END_HEADERS, 1, client.call(WATCH));
            put(client, 3, "k", 1);
            server.until("the put is in progress", () -> service.puts.get() == 1);
            Future<Void> drained = server.connections().drain();
            assertGoAway(client, Integer.MAX_VALUE, Http2Error.NO_ERROR);
            put(client, 5, "crossed", 1);
            client.send(PING, ACK, 0, client.next(PING).payload());
            server.until("both puts are in progress", () -> service.puts.get() == 2);
            assertFalse(drained.isComplete());
            hold.complete();
            assertOk(client, 3);
            assertOk(client, 5);
            assertGoAway(client, 5, Http2Error.NO_ERROR);
            TestServer.await(drained);
        }
    }

    @Test
    void aClientThatDoesNotAcknowledgePingsIsDisconnected() throws Exception {
        int limited = server.listen(
                server.ready(), new ConnectionLimits(1_000, 1_000, 30_000, new KeepaliveTimes(5_000, 20, 1_000)));
        try (RawConnection client = new RawConnection(limited, 65_535);
                RawConnection silent = new RawConnection(limited, 65_535)) {
            silent.send(HEADERS, END_HEADERS, 1, silent.call(WATCH));
            client.send(HEADERS, END_HEADERS, 1, client.call(WATCH));
            server.until("both streams are open", () -> service.openStreams.get() == 2);
            while (service.openStreams.get() == 2) {
                client.send(PING, ACK, 0, client.next(PING).payload());
            }
            client.next(PING);
            assertEquals(1, service.openStreams.get());
        }
    }

    /** As gRPC-Go: two early pings are tolerated, and a response resets their count. */
    @Test
    void aClientThatPingsTooOftenIsDisconnected() throws Exception {
        try (RawConnection client = connect()) {
            client.send(HEADERS, END_HEADERS, 1, client.call(WATCH));
            for (int i = 0; i < 3; i++) {
                client.send(PING, 0, 0, new byte[8]);
                assertEquals(ACK, client.next(PING).flags());
            }
            put(client, 3, "k", 1);
            assertOk(client, 3);
            for (int i = 0; i < 3; i++) {
                client.send(PING, 0, 0, new byte[8]);
                assertEquals(ACK, client.next(PING).flags());
            }
            client.send(PING, 0, 0, new byte[8]);
            byte[] goAway = client.next(GO_AWAY).payload();
            assertEquals(Http2Error.ENHANCE_YOUR_CALM.code(), goAway[7]);
            assertEquals("too_many_pings", new String(goAway, 8, goAway.length - 8, StandardCharsets.US_ASCII));
        }
    }

    @Test
    void protocolErrorsCloseTheConnection() throws Exception {
        int last = END_HEADERS;
        assertCloses(Http2Error.FRAME_SIZE_ERROR, client -> client.send(DATA, 0, 1, new byte[16_385]));
        assertCloses(Http2Error.PROTOCOL_ERROR, client -> client.send(DATA, 0, 0, new byte[1]));
        assertCloses(Http2Error.PROTOCOL_ERROR, client -> client.send(DATA, 0, 9, new byte[1]));
        assertCloses(Http2Error.PROTOCOL_ERROR, client -> client.send(HEADERS, last, 2, client.call(PUT)));
        assertCloses(Http2Error.PROTOCOL_ERROR, client -> client.send(PUSH_PROMISE, last, 1, new byte[4]));
        assertCloses(Http2Error.PROTOCOL_ERROR, client -> client.sendNumber(WINDOW_UPDATE, 0, 0));
        assertCloses(Http2Error.FLOW_CONTROL_ERROR, client -> client.sendNumber(WINDOW_UPDATE, 0, Integer.MAX_VALUE));
        assertCloses(Http2Error.COMPRESSION_ERROR, client -> client.send(HEADERS, last, 3, (byte) 0xff, (byte) 0xff));
        assertCloses(Http2Error.PROTOCOL_ERROR, client -> {
            client.send(HEADERS, 0, 3, client.call(PUT));
            client.send(PING, 0, 0, new byte[8]);
        });
    }

    /** Each of these frames costs the client less than the server. */
    @Test
    void floodsCloseTheConnection() throws Exception {
        int frames = 10_000;
        port = server.listen(server.ready(), new ConnectionLimits(1_000, 100, 30_000, KeepaliveTimes.DEFAULT));
        assertCloses(Http2Error.ENHANCE_YOUR_CALM, client -> {
            client.send(HEADERS, 0, 3, client.call(PUT));
            client.sendRepeatedly(frames, i -> RawConnection.frame(CONTINUATION, 0, 3));
        });
        assertCloses(
                Http2Error.ENHANCE_YOUR_CALM,
                client -> client.sendRepeatedly(frames, i -> RawConnection.frame(DATA, 0, 1)));
        assertCloses(
                Http2Error.ENHANCE_YOUR_CALM,
                client -> client.sendRepeatedly(frames, i -> RawConnection.frame(SETTINGS, 0, 0)));
        assertCloses(Http2Error.ENHANCE_YOUR_CALM, client -> {
            client.send(HEADERS, END_HEADERS, 3, client.call(GET));
            byte[] call = client.call(GET);
            byte[] cancel = {0, 0, 0, 8};
            client.sendRepeatedly(
                    frames,
                    i -> i % 2 == 0
                            ? RawConnection.frame(HEADERS, END_HEADERS, i + 5, call)
                            : RawConnection.frame(RST_STREAM, 0, i + 4, cancel));
        });
    }

    /** The codec visits every stream to update its window. */
    @Test
    void settingsCountMoreWhileManyStreamsAreOpen() throws Exception {
        int streams = 2_000;
        port = server.listen(server.ready(), new ConnectionLimits(2 * streams, 100, 30_000, KeepaliveTimes.DEFAULT));
        assertCloses(Http2Error.ENHANCE_YOUR_CALM, client -> {
            byte[] call = client.call(WATCH);
            client.sendRepeatedly(streams, i -> RawConnection.frame(HEADERS, END_HEADERS, 2 * i + 3, call));
            client.sendRepeatedly(10, i -> RawConnection.frame(SETTINGS, 0, 0));
        });
    }

    /** A few kilobytes can take a hundred milliseconds to decompress. */
    @Test
    void compressedMessagesDoNotBlockOtherClients() throws Exception {
        int messages = 400;
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (OutputStream gzip = new GZIPOutputStream(compressed)) {
            gzip.write(TestService.put("large", TestService.MAX_MESSAGE_BYTES - 100));
        }
        byte[] message = GrpcMessages.framed(compressed.toByteArray());
        message[0] = 1;
        try (RawConnection client = connect();
                RawConnection other = connect()) {
            put(other, 1, "k", 1);
            assertOk(other, 1);
            Http2Headers headers = RawConnection.callHeaders(PUT).add("grpc-encoding", "gzip");
            client.send(HEADERS, END_HEADERS, 1, client.block(headers));
            byte[] next = client.block(headers);
            client.sendRepeatedly(
                    2 * messages,
                    i -> i % 2 == 0
                            ? RawConnection.frame(HEADERS, END_HEADERS, i + 3, next)
                            : RawConnection.frame(DATA, END_STREAM, i + 2, message));
            server.until("the messages have arrived", () -> service.puts.get() > 1);
            put(other, 3, "k", 1);
            int before = service.puts.get();
            assertOk(other, 3);
            int first = service.numberOfLastPut("k") - before;
            assertTrue(first < messages / 8, () -> first + " puts were first");
        }
    }

    /** The event loop and its other connections continue to work. */
    @Test
    void missingMemoryClosesOneConnectionOnly() throws Exception {
        try (RawConnection client = connect();
                RawConnection other = connect()) {
            put(other, 1, "k", 1);
            assertOk(other, 1);
            client.send(HEADERS, END_HEADERS, 1, client.call(TestService.FAIL));
            client.sendMessage(1, TestService.key("k"));
            client.next(GO_AWAY);
            assertTrue(client.ends());
            put(other, 3, "k", 1);
            assertOk(other, 3);
        }
    }

    @Test
    void plainRequestsAmongCallsAreRefused() throws Exception {
        try (RawConnection client = connect()) {
            put(client, 1, "k", 1);
            assertOk(client, 1);
            Http2Headers get = RawConnection.get().path("/health");
            client.send(HEADERS, END_HEADERS | END_STREAM, 3, client.block(get));
            assertEquals("415", client.headers(client.next(HEADERS)).status().toString());
            put(client, 5, "k", 1);
            assertOk(client, 5);
        }
    }

    private RawConnection connect() throws IOException {
        return new RawConnection(port, 65_535);
    }

    private static void put(RawConnection client, int stream, String key, int valueBytes) throws Exception {
        client.send(HEADERS, END_HEADERS, stream, client.call(PUT));
        client.sendMessage(stream, TestService.put(key, valueBytes));
    }

    private static void get(RawConnection client, int stream, String key) throws Exception {
        client.send(HEADERS, END_HEADERS, stream, client.call(GET));
        client.sendMessage(stream, TestService.key(key));
    }

    private interface Frames {
        void send(RawConnection client) throws Exception;
    }

    /** Sends frames after a call, so that a {@link GrpcConnection} receives them. */
    private void assertCloses(Http2Error code, Frames frames) throws Exception {
        try (RawConnection client = connect()) {
            client.send(HEADERS, END_HEADERS, 1, client.call(WATCH));
            frames.send(client);
            Frame frame = client.next(GO_AWAY);
            assertEquals(code, frame.error());
            assertTrue(client.ends());
        }
        server.until("the stream is cancelled", () -> service.openStreams.get() == 0);
    }

    private static void assertGoAway(RawConnection client, int lastStream, Http2Error code) throws IOException {
        byte[] expected = ByteBuffer.allocate(2 * Integer.BYTES)
                .putInt(lastStream)
                .putInt((int) code.code())
                .array();
        assertArrayEquals(expected, client.next(GO_AWAY).payload());
    }

    /** Reads a complete response whose status is OK; returns the size of its first DATA frame. */
    private static int assertOk(RawConnection client, int stream) throws Exception {
        Frame headers = client.next(HEADERS);
        assertEquals(stream, headers.stream());
        assertEquals("200", client.headers(headers).status().toString());
        Frame message = client.next(DATA);
        assertEquals(stream, message.stream());
        Frame trailers = client.next(HEADERS);
        assertTrue(trailers.ends());
        assertEquals("0", client.headers(trailers).get("grpc-status").toString());
        return message.payload().length;
    }

    private static Frame trailers(RawConnection client) throws IOException {
        Frame frame = client.next(HEADERS);
        while (!frame.ends()) {
            frame = client.next(HEADERS);
        }
        return frame;
    }
}
