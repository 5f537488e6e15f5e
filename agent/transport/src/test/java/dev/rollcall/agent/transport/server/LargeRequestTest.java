package dev.rollcall.agent.transport.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that requests which are larger than the window of their stream wait for memory. The limits are those of a heap of 24 MiB. */
class LargeRequestTest {
    private static final int VALUE_BYTES = 1_000_000;
    private static final int WINDOW_BYTES = 16 << 10;
    private static final int MAX_WAITING = 96;
    private static final byte[] LARGE = TestService.put("k", VALUE_BYTES);

    private static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    };

    private final TestServer server = new TestServer()
            .limit(100, new ClientMemoryLimiter.Limits(1_000, 3 << 20), 1)
            .http(request -> request.body().onSuccess(body -> request.response().end("" + body.length())));
    private final ClientMemoryLimiter memory = server.memory();
    private final int port = server.listen();
    private final ManagedChannel channel =
            ManagedChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();

    @AfterEach
    void close() throws InterruptedException {
        channel.shutdownNow().awaitTermination(TestServer.TIMEOUT_S, TimeUnit.SECONDS);
        server.close();
    }

    @Test
    void concurrentLargeRequestsAreDelayedAndNotRefused() throws Exception {
        for (Future<byte[]> put : puts(30)) {
            await(put);
        }
        assertEquals(0, memory.refusedCalls());
        server.until("all memory is released", () -> memory.heldBytes() == 0);
    }

    /** The request is in use until then, for example in a call to another server. */
    @Test
    void requestKeepsItsMemoryUntilTheResponseAndSmallOnesPass() throws Exception {
        Promise<Void> hold = server.service.holdPuts();
        Future<byte[]> first = call(TestService.PUT, LARGE);
        server.until("the first is executed", () -> server.service.puts.get() == 1);
        List<Future<byte[]>> puts = puts(2);
        server.until("two wait", () -> memory.waitingRequests() == 2);
        await(call(TestService.GET, TestService.key("k")));
        puts.get(0).cancel(true);
        server.until("one has left the queue", () -> memory.waitingRequests() == 1);
        hold.complete();
        await(first);
        await(puts.get(1));
        server.until("all memory is released", () -> memory.heldBytes() == 0);
    }

    @Test
    void burstOfMediumRequestsDoesNotWaitBehindLargeOnes() throws Exception {
        Promise<Void> hold = server.service.holdPuts();
        List<Future<byte[]>> puts = puts(2);
        server.until("one waits", () -> memory.waitingRequests() == 1 && server.service.puts.get() == 1);
        for (int i = 0; i < 50; i++) {
            puts.add(call(TestService.PUT, TestService.put("k", 20_000)));
        }
        server.until("all medium ones are executed", () -> server.service.puts.get() >= 51);
        assertEquals(1, memory.waitingRequests());
        hold.complete();
        for (Future<byte[]> put : puts) {
            await(put);
        }
        assertEquals(0, memory.refusedCalls());
    }

    @Test
    void slowClientIsNotRefusedForItsOwnWaitingRequests() {
        LargeRequestQueue queue = new LargeRequestQueue(10, 10);
        var granted = new LargeRequestQueue.Reservation("slow", 10, 1);
        queue.reserve(granted, () -> {});
        queue.reserve(new LargeRequestQueue.Reservation("slow", 10, 1), () -> {});
        assertFalse(queue.delaysOthers(granted));
        queue.reserve(new LargeRequestQueue.Reservation("other", 10, 1), () -> {});
        assertTrue(queue.delaysOthers(granted));
    }

    @Test
    void requestsBeyondTheQueueAreRefused() throws Exception {
        await(call(TestService.PUT, TestService.put("k", 1))); // the client knows the window
        server.service.holdPuts();
        var unused = puts(1 + MAX_WAITING + 3);
        server.until("three are refused", () -> memory.refusedCalls() >= 3);
        assertEquals(MAX_WAITING, memory.waitingRequests());
        channel.shutdownNow();
        server.until("all memory is released", () -> memory.heldBytes() == 0);
    }

    @Test
    void streamReleasesTheMemoryOfEachMessage() {
        AtomicInteger responses = new AtomicInteger();
        ClientCall<byte[], byte[]> stream = channel.newCall(
                method(TestService.WATCH, MethodDescriptor.MethodType.BIDI_STREAMING), CallOptions.DEFAULT);
        stream.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(byte[] message) {
                        responses.incrementAndGet();
                    }
                },
                new Metadata());
        stream.request(Integer.MAX_VALUE);
        List<Integer> sizes = List.of(VALUE_BYTES, 1, WINDOW_BYTES, WINDOW_BYTES + 1, 40_000, VALUE_BYTES, 20_000);
        sizes.forEach(bytes -> stream.sendMessage(new byte[bytes]));
        server.until("all have arrived", () -> responses.get() == sizes.size() && memory.heldBytes() == 0);
    }

    @Test
    void clientThatOnlyAnnouncesLargeRequestsBlocksNoOther() throws Exception {
        HttpClientAgent silent = http2Client();
        for (int i = 0; i < 5; i++) {
            begin(silent, 100);
        }
        await(call(TestService.PUT, LARGE));
        assertEquals(0, memory.refusedCalls());
    }

    /** All its requests are refused together. One after the other, they would take longer than the other client may wait. */
    @Test
    void clientThatStopsSendingLosesItsMemory() throws Exception {
        HttpClientAgent silent = http2Client();
        List<HttpClientRequest> begun = Stream.generate(() -> begin(silent, WINDOW_BYTES - 100))
                .limit(20)
                .toList();
        await(call(TestService.PUT, LARGE));
        HttpClientResponse refused = TestServer.await(begun.get(0).response());
        assertEquals("" + Status.Code.RESOURCE_EXHAUSTED.value(), refused.getHeader("grpc-status"));
        assertEquals(0, memory.closedConnections());
    }

    /** It has used more than the window that the settings give it, but too little of HTTP/2's default window for an update. */
    @Test
    void requestThatBeginsBeforeTheSettingsGetsAWindow() throws Exception {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(TestServer.TIMEOUT_S));
            ByteBuf out = Unpooled.buffer().writeBytes(Http2CodecUtil.connectionPrefaceBuf());
            frame(out, Http2FrameTypes.SETTINGS, new Http2Flags(), 0, Unpooled.EMPTY_BUFFER);
            frame(out, Http2FrameTypes.HEADERS, new Http2Flags().endOfHeaders(true), 1, putHeaders());
            for (int i = 0; i < 2; i++) {
                ByteBuf data = Unpooled.buffer().writeByte(0).writeInt(VALUE_BYTES);
                frame(out, Http2FrameTypes.DATA, new Http2Flags(), 1, data.writeZero(10_000));
            }
            frame(out, Http2FrameTypes.SETTINGS, new Http2Flags().ack(true), 0, Unpooled.EMPTY_BUFFER);
            socket.getOutputStream().write(ByteBufUtil.getBytes(out));

            DataInputStream in = new DataInputStream(socket.getInputStream());
            for (long window = WINDOW_BYTES; window < VALUE_BYTES; ) {
                ByteBuf header = Unpooled.wrappedBuffer(in.readNBytes(Http2CodecUtil.FRAME_HEADER_LENGTH));
                ByteBuf payload = Unpooled.wrappedBuffer(in.readNBytes(header.getUnsignedMedium(0)));
                if (header.getByte(3) == Http2FrameTypes.WINDOW_UPDATE && header.getInt(5) == 1) {
                    window += payload.readInt();
                }
            }
        }
    }

    /** The first settings are sent before the protocol is known, and have the small window of gRPC calls. */
    @Test
    void plainHttp2BodiesKeepTheirWindow() {
        HttpClientAgent client = http2Client();
        Buffer response = server.call(() -> client.request(HttpMethod.POST, port, "127.0.0.1", "/")
                .compose(request -> request.send(Buffer.buffer(new byte[VALUE_BYTES])))
                .compose(HttpClientResponse::body));
        assertEquals("" + VALUE_BYTES, response.toString());
    }

    private static ByteBuf putHeaders() throws Http2Exception {
        ByteBuf block = Unpooled.buffer();
        new DefaultHttp2HeadersEncoder()
                .encodeHeaders(
                        1,
                        new DefaultHttp2Headers()
                                .method("POST")
                                .scheme("http")
                                .authority("a")
                                .path(TestService.PUT)
                                .set("content-type", "application/grpc"),
                        block);
        return block;
    }

    private static void frame(ByteBuf out, byte type, Http2Flags flags, int stream, ByteBuf payload) {
        Http2CodecUtil.writeFrameHeader(out, payload.readableBytes(), type, flags, stream);
        out.writeBytes(payload);
    }

    private HttpClientAgent http2Client() {
        HttpClientAgent client = server.vertx.createHttpClient(
                new HttpClientOptions().setProtocolVersion(HttpVersion.HTTP_2).setHttp2ClearTextUpgrade(false));
        server.closeLater(client::close);
        return client;
    }

    /** Sends the beginning of a large put. */
    private HttpClientRequest begin(HttpClientAgent client, int bytes) {
        Buffer part =
                Buffer.buffer().appendByte((byte) 0).appendInt(VALUE_BYTES).appendBytes(new byte[bytes]);
        return server.call(() -> client.request(HttpMethod.POST, port, "127.0.0.1", TestService.PUT)
                .compose(request -> request.putHeader("content-type", "application/grpc")
                        .setChunked(true)
                        .exceptionHandler(cause -> {})
                        .write(part)
                        .map(request)));
    }

    private List<Future<byte[]>> puts(int count) {
        List<Future<byte[]>> puts = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            puts.add(call(TestService.PUT, LARGE));
        }
        return puts;
    }

    private Future<byte[]> call(String path, byte[] request) {
        return ClientCalls.futureUnaryCall(
                channel.newCall(method(path, MethodDescriptor.MethodType.UNARY), CallOptions.DEFAULT), request);
    }

    private static MethodDescriptor<byte[], byte[]> method(String path, MethodDescriptor.MethodType type) {
        return MethodDescriptor.newBuilder(BYTES, BYTES)
                .setType(type)
                .setFullMethodName(path.substring(1))
                .build();
    }

    private static void await(Future<byte[]> call) throws Exception {
        assertTrue(call.get(TestServer.TIMEOUT_S, TimeUnit.SECONDS).length > 0);
    }
}
