package dev.rollcall.agent.store.etcd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.channel.FrameChannel;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.GrpcClient;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.server.ConnectionLimits;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.PutRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the headers, messages and trailers of the etcd services as the server sends them. */
class GrpcProtocolTest {
    private static final String PUT = "/etcdserverpb.KV/Put";
    private static final String CHECK = "/grpc.health.v1.Health/Check";
    private static final int MAX_BYTES = 1_572_864 + 512 * 1024;

    /** Collects the response on a connection with one call. */
    private static final class Response extends FrameChannel.Listener {
        final MultiMap headers = MultiMap.caseInsensitiveMultiMap();
        final Buffer body = Buffer.buffer();
        final MultiMap trailers = MultiMap.caseInsensitiveMultiMap();
        final Promise<Buffer> firstData = Promise.promise();
        final Promise<Response> ended = Promise.promise();
        int httpStatus;

        @Override
        public void onHeadersRead(ChannelHandlerContext context, int id, Http2Headers read, int padding, boolean last) {
            MultiMap to = httpStatus == 0 ? headers : trailers;
            httpStatus = read.getInt(":status", httpStatus);
            read.remove(":status");
            read.forEach(header -> to.add(header.getKey(), header.getValue()));
            if (last) {
                ended.complete(this);
            }
        }

        @Override
        public int onDataRead(ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last) {
            firstData.tryComplete(body.appendBytes(ByteBufUtil.getBytes(data)).copy());
            if (last) {
                ended.complete(this);
            }
            return 0;
        }

        String status() {
            String status = headers.get("grpc-status");
            return status == null ? String.valueOf(trailers.get("grpc-status")) : status;
        }

        String message() {
            String message = headers.get("grpc-message");
            return message == null ? String.valueOf(trailers.get("grpc-message")) : message;
        }
    }

    private final ApiFixture server = new ApiFixture();
    private final MemoryBackend backend = new MemoryBackend();
    private final GrpcClient client = new GrpcClient(1);
    private int port;

    @BeforeEach
    void serve() {
        port = ServerFixture.endpoint(server.serve(backend)).port();
    }

    @AfterEach
    void close() {
        client.close();
        server.close();
    }

    @Test
    void successfulResponseHasMessageAndStatus() {
        Response response = post(PUT, Map.of(), frame(0, put("k", "v")));
        assertEquals(200, response.httpStatus);
        assertEquals("application/grpc", response.headers.get("content-type"));
        assertNull(response.headers.get("content-length"));
        assertEquals(0, response.body.getByte(0));
        assertEquals(response.body.length() - 5, response.body.getInt(1));
        assertEquals("0", response.trailers.get("grpc-status"));
        assertNull(response.trailers.get("grpc-message"));
    }

    @Test
    void portWithoutGrpcRejectsCalls() {
        port = ServerFixture.endpoint(server.serve(null, 0, ConnectionLimits.DEFAULT, 1))
                .port();
        assertEquals(421, post(PUT, Map.of(), frame(0, put("k", "v"))).httpStatus);
        assertEquals(0, backend.contexts.size());
    }

    @Test
    void errorIsSentAsTrailersOnly() {
        Response response = post(PUT.replace("Put", "Range"), Map.of(), frame(0, Buffer.buffer()));
        assertEquals("3", response.headers.get("grpc-status"));
        assertEquals("etcdserver: key is not provided", response.headers.get("grpc-message"));
        assertEquals(0, response.body.length());
    }

    @Test
    void statusMessageIsPercentEncoded() {
        backend.fail(EtcdMethod.PUT, new EtcdException(2, "half is 50%,\n日 a+b=/c"));
        Response response = post(PUT, Map.of(), frame(0, put("k", "v")));
        assertEquals("half is 50%25,%0A%E6%97%A5 a+b=/c", response.message());
    }

    @ParameterizedTest
    @CsvSource({
        "/etcdserverpb.KV/Nothing, unknown method Nothing for service etcdserverpb.KV",
        "/grpc.health.v1.Health/List, unknown method List for service grpc.health.v1.Health",
        "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo, unknown service grpc.reflection.v1.ServerReflection",
        "/x/y.z, unknown service x"
    })
    void unknownMethodIsUnimplemented(String path, String message) {
        Response response = post(path, Map.of(), frame(0, Buffer.buffer()));
        assertEquals("12", response.status());
        assertEquals(message, response.message());
    }

    @Test
    void healthCheckOfWholeServer() {
        Response whole = post(CHECK, Map.of(), frame(0, Buffer.buffer()));
        assertEquals(frame(0, Buffer.buffer(new byte[] {8, 1})), whole.body);
        assertEquals("0", whole.status());
        Response part = post(CHECK, Map.of(), frame(0, Buffer.buffer(new byte[] {10, 1, 'x'})));
        assertEquals("5", part.status());
        assertEquals("unknown service", part.message());
    }

    @Test
    void healthWatchReportsServing() {
        Response response = send("/grpc.health.v1.Health/Watch", Map.of(), frame(0, Buffer.buffer()), 0);
        assertEquals(frame(0, Buffer.buffer(new byte[] {8, 1})), ServerFixture.await(response.firstData.future()));
    }

    @ParameterizedTest
    @CsvSource({"token, secret, secret", "token, Bearer secret, secret", "authorization, Bearer secret, secret"})
    void readsTokenFromBothHeaders(String header, String value, String token) {
        post(PUT, Map.of(header, value), frame(0, put("k", "v")));
        assertEquals(token, backend.contexts.get(0).token());
    }

    @Test
    void timeoutIsRoundedUpToOneMillisecond() {
        post(PUT, Map.of("grpc-timeout", "10u"), frame(0, put("k", "v")));
        assertEquals(1, backend.contexts.get(0).timeoutMs());
    }

    @ParameterizedTest
    @CsvSource({"0m, 4", "00S, 4", "abc, 13", "-5S, 13", "5, 13", "m, 13", "999999999H, 13"})
    void rejectsExpiredOrInvalidTimeout(String timeout, String status) {
        Response response = post(PUT, Map.of("grpc-timeout", timeout), frame(0, put("k", "v")));
        assertEquals(status, response.status());
        assertEquals(0, backend.executions(EtcdMethod.PUT));
    }

    @Test
    void unaryCallWithTwoMessagesFails() {
        Buffer message = frame(0, put("k", "v"));
        Response response = post(PUT, Map.of(), message.copy().appendBuffer(message));
        assertEquals("13", response.status());
        assertEquals(0, backend.executions(EtcdMethod.PUT));
    }

    @Test
    void rejectsInvalidApiVersion() {
        Response good = post(PUT, Map.of("client-api-version", "3.6.0"), frame(0, put("k", "v")));
        assertEquals("0", good.status());
        Response bad = post(PUT, Map.of("client-api-version", "\u00ff\u00fe"), frame(0, put("k", "v")));
        assertEquals("3", bad.status());
        assertEquals("etcdserver: invalid client api version", bad.message());
    }

    @Test
    void readsGzipMessage() {
        Response response = post(PUT, Map.of("grpc-encoding", "gzip"), frame(1, gzip(put("k", "v"))));
        assertEquals("0", response.status());
        assertEquals(1, backend.executions(EtcdMethod.PUT));
    }

    @Test
    void sizeLimitHoldsAfterDecompression() {
        Buffer bomb = frame(1, gzip(put("k", "x".repeat(MAX_BYTES))));
        assertTrue(bomb.length() < 10_000);
        Response response = post(PUT, Map.of("grpc-encoding", "gzip"), bomb);
        assertEquals("8", response.status());
        assertEquals("grpc: received message after decompression larger than max " + MAX_BYTES, response.message());
        assertEquals(0, backend.executions(EtcdMethod.PUT));
    }

    @Test
    void rejectsUnknownCompression() {
        Response unknown = post(PUT, Map.of("grpc-encoding", "snappy"), frame(1, put("k", "v")));
        assertEquals("12", unknown.status());
        assertEquals("grpc: Decompressor is not installed for grpc-encoding \"snappy\"", unknown.message());
        Response unnamed = post(PUT, Map.of(), frame(1, put("k", "v")));
        assertEquals("13", unnamed.status());
        assertEquals("grpc: compressed flag set with identity or empty encoding", unnamed.message());
        Response damaged = post(PUT, Map.of("grpc-encoding", "gzip"), frame(1, put("k", "v")));
        assertEquals("13", damaged.status());
    }

    @Test
    void rejectsTooLongMessageBeforeItArrives() {
        Response response = post(PUT, Map.of(), Buffer.buffer(new byte[] {0, -1, -1, -1, -1, 0}));
        assertEquals("8", response.status());
        assertEquals("grpc: received message larger than max (4294967295 vs. " + MAX_BYTES + ")", response.message());
    }

    @Test
    void unaryCallWithoutMessageFails() {
        assertEquals("13", post(PUT, Map.of(), Buffer.buffer()).status());
    }

    @Test
    void otherRequestsAreServedAsPlainHttp() {
        HttpClient one = server.vertx().createHttpClient();
        HttpClient two = server.vertx()
                .createHttpClient(new HttpClientOptions()
                        .setProtocolVersion(HttpVersion.HTTP_2)
                        .setHttp2ClearTextUpgrade(false));
        for (HttpClient http : new HttpClient[] {one, two}) {
            server.closeLater(http::close); // the garbage collector would close a client without a reference
            Buffer body = server.call(() -> http.request(HttpMethod.GET, port, "127.0.0.1", "/health")
                    .compose(HttpClientRequest::send)
                    .compose(response -> response.body()));
            assertEquals("plain http\n", body.toString(StandardCharsets.UTF_8));
        }
        int status = server.call(() -> one.request(HttpMethod.POST, port, "127.0.0.1", PUT)
                .compose(request ->
                        request.putHeader("content-type", "application/grpc").send("x"))
                .map(response -> response.statusCode()));
        assertEquals(415, status);
    }

    private Response post(String path, Map<String, String> headers, Buffer body) {
        return ServerFixture.await(
                send(path, headers, body, Http2Flags.END_STREAM).ended.future());
    }

    /** Sends the body in one DATA frame with these flags. */
    private Response send(String path, Map<String, String> moreHeaders, Buffer body, int flags) {
        Http2Headers headers = GrpcChannel.headers("127.0.0.1", path);
        moreHeaders.forEach(headers::add);
        return client.<Response>connect(new StoreEndpoint("127.0.0.1", port), (channel, sent) -> {
                    Response response = new Response();
                    var frames = new FrameChannel(
                            channel, Http2CodecUtil.DEFAULT_WINDOW_SIZE, new DefaultHttp2HeadersDecoder(), response);
                    frames.writeHeaders(1, headers);
                    frames.write(body.length(), Http2FrameTypes.DATA, flags, 1).writeBytes(body.getBytes());
                    sent.complete(response);
                })
                .join();
    }

    private static Buffer frame(int compressed, Buffer message) {
        return Buffer.buffer()
                .appendByte((byte) compressed)
                .appendInt(message.length())
                .appendBuffer(message);
    }

    private static Buffer put(String key, String value) {
        return Buffer.buffer(PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build()
                .toByteArray());
    }

    private static Buffer gzip(Buffer plain) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(bytes)) {
            out.write(plain.getBytes());
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        return Buffer.buffer(bytes.toByteArray());
    }
}
