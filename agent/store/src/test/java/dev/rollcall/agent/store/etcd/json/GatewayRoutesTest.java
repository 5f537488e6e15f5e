package dev.rollcall.agent.store.etcd.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.store.etcd.FakeMember;
import dev.rollcall.agent.store.etcd.MemberBackend;
import dev.rollcall.agent.store.etcd.grpc.GrpcMetrics;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.storeclient.concurrency.ConcurrencyBackend;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.server.ClientConnections;
import dev.rollcall.agent.transport.server.ClientMemoryLimiter;
import dev.rollcall.agent.transport.server.ConnectionLimits;
import dev.rollcall.agent.transport.server.GrpcServer;
import dev.rollcall.agent.transport.server.KeepaliveTimes;
import dev.rollcall.agent.transport.server.ServerTls;
import dev.rollcall.agent.transport.server.ServerTransport;
import dev.rollcall.agent.transport.tls.CertificateAuthority;
import dev.rollcall.agent.transport.tls.CertificateDirectory;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.agent.transport.tls.TlsSettings;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.LeaseKeepAliveRequest;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.SnapshotResponse;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.Router;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GatewayRoutesTest {
    private static final int MAX_REQUEST_BYTES = 1_572_864;
    private static final String CREATE_WATCH = "{\"create_request\":{\"key\":\"aw==\"}}";

    private final Vertx vertx = ServerTransport.vertx(new VertxOptions());
    private final Metrics metrics = new Metrics();
    private final FakeMember member = new FakeMember(vertx);
    private final MemberBackend store =
            new MemberBackend(vertx, member.parts(), EtcdLimits.DEFAULT, MemberConfig.Auth.DEFAULT);
    private final Queue<CallContext> calls = new ConcurrentLinkedQueue<>();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private final ClientMemoryLimiter clients = new ClientMemoryLimiter(vertx, ClientMemoryLimiter.Limits.DEFAULT, 1);
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final int port = serve(recorded(store), ConnectionLimits.DEFAULT);

    @AfterEach
    void close() {
        store.close();
        member.close();
        Await.value(vertx.close());
    }

    /** The same backend, with the metadata of its calls in {@link #calls}. */
    private Backend recorded(Backend backend) {
        return new Backend() {
            @Override
            public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
                calls.add(context);
                return backend.unary(method, request, context).onFailure(failures::add);
            }

            @Override
            public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
                calls.add(context);
                return backend.open(method, context, sink);
            }
        };
    }

    private int serve(Backend backend, ConnectionLimits limits) {
        return serve(backend, limits, clients, null);
    }

    private int serve(Backend backend, ConnectionLimits limits, ClientMemoryLimiter memory, @Nullable ServerTls tls) {
        ClientConnections connections = new ClientConnections(100, memory);
        GatewayRoutes routes = new GatewayRoutes(backend, MAX_REQUEST_BYTES, new GrpcMetrics(metrics), connections);
        ThreadLocal<Router> routers = ThreadLocal.withInitial(() -> {
            Router router = Router.router(vertx);
            routes.mountOn(router);
            return router;
        });
        GrpcServer server = Await.value(GrpcServer.listen(
                vertx,
                new GrpcServer.Config(List.of(SocketAddress.inetSocketAddress(0, "127.0.0.1")), 1, limits, tls),
                connections,
                null,
                (HttpServerRequest request) -> routers.get().handle(request)));
        return server.addresses().get(0).port();
    }

    private HttpRequest.Builder request(String path, String body) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .POST(HttpRequest.BodyPublishers.ofString(body));
    }

    private HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
        return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    @Test
    void servesEveryMethodThatEtcdsGatewayServes() {
        Set<EtcdMethod> missing = new HashSet<>(Arrays.asList(EtcdMethod.values()));
        Set<Descriptor> seen = new HashSet<>();
        GatewayMethod.byPath(new GrpcMetrics(metrics)).values().forEach(method -> {
            missing.remove(method.method());
            assertFieldTypes(method.rpc().getInputType(), seen, "no request has a field like ");
            assertFieldTypes(method.rpc().getOutputType(), seen, "no response has a field like ");
        });
        missing.removeIf(method -> method.service().startsWith("rollcallpb."));
        assertEquals(Set.of(EtcdMethod.RANGE_STREAM), missing);
    }

    /** The translation supports only the types of fields that etcd's messages have. */
    private static void assertFieldTypes(Descriptor message, Set<Descriptor> seen, String error) {
        for (FieldDescriptor field : message.getFields()) {
            boolean request = error.contains("request");
            assertTrue(
                    switch (field.getType()) {
                        case MESSAGE, BYTES, STRING, BOOL, INT64, UINT64 -> true;
                        case ENUM -> request || !field.isRepeated(); // would be packed
                        case UINT32 -> !request;
                        default -> false;
                    },
                    () -> error + field);
            assertTrue(request || !field.isPacked(), () -> error + field);
            if (field.getType() == FieldDescriptor.Type.MESSAGE && seen.add(field.getMessageType())) {
                assertFieldTypes(field.getMessageType(), seen, error);
            }
        }
    }

    @Test
    void escapesTextLikeEtcd() {
        String text = "a<b>&'=\"\\\u0001\u001f\u007f\u2028€";
        assertEquals(
                "{\"code\":2,\"message\":\"a<b>&'=\\\"\\\\\\u0001\\u001f\u007f\u2028€\"}",
                JsonEncoder.status(2, text, null).toString());
        assertEquals(
                "{\"error\":{\"code\":2,\"message\":\"a\\u003cb\\u003e\\u0026'=\\\"\\\\\\u0001\\u001f\u007f\\u2028€\"}}\n",
                JsonEncoder.errorLine(2, text).toString());
    }

    @Test
    void returnsLargeResponses() throws Exception {
        byte[] value = new byte[300_000];
        Arrays.fill(value, (byte) 7);
        String base64 = Base64.getEncoder().encodeToString(value);
        for (int i = 0; i < 8; i++) {
            String key = Base64.getEncoder().encodeToString(("k" + i).getBytes(StandardCharsets.UTF_8));
            assertEquals(
                    200,
                    send(request("/v3/kv/put", "{\"key\":\"" + key + "\",\"value\":\"" + base64 + "\"}"))
                            .statusCode());
        }
        JsonArray kvs = new JsonObject(send(request("/v3/kv/range", "{\"key\":\"aw==\",\"range_end\":\"bA==\"}"))
                        .body())
                .getJsonArray("kvs");
        assertEquals(8, kvs.size());
        assertTrue(kvs.stream().allMatch(kv -> base64.equals(((JsonObject) kv).getString("value"))));
    }

    @Test
    void limitsTheSizeOfRequests() throws Exception {
        assertEquals("{\"code\":3,\"message\":\"etcdserver: request is too large\"}", put(MAX_REQUEST_BYTES));
        assertEquals(
                "{\"code\":8,\"message\":\"grpc: received message larger than max (2100008 vs. 2097152)\"}",
                put(2_100_000));
        String refused = put(4_000_000);
        assertTrue(refused.startsWith("{\"code\":8,\"message\":\"Request body("), refused);
    }

    private String put(int valueBytes) throws IOException, InterruptedException {
        String value = Base64.getEncoder().encodeToString(new byte[valueBytes]);
        return send(request("/v3/kv/put", "{\"key\":\"aw==\",\"value\":\"" + value + "\"}"))
                .body();
    }

    @Test
    void passesOnMetadata() throws Exception {
        String body = "{\"key\":\"aw==\"}";
        send(request("/v3/kv/range", body));
        CallContext plain = Objects.requireNonNull(calls.poll());
        assertEquals(null, plain.token());
        assertFalse(plain.requireLeader());
        for (String authorization : List.of("Bearer t1", "t1")) {
            send(request("/v3/kv/range", body).header("Authorization", authorization));
            assertEquals("t1", Objects.requireNonNull(calls.poll()).token());
        }
        send(request("/v3/kv/range", body)
                .headers("Grpc-Metadata-Token", "t2", "Grpc-Metadata-hasleader", "true", "Grpc-Timeout", "5S"));
        CallContext all = Objects.requireNonNull(calls.poll());
        assertEquals("t2", all.token());
        assertTrue(all.requireLeader());
        assertEquals(5_000, all.timeoutMs());
        assertEquals(
                "{\"code\":3,\"message\":\"invalid grpc-timeout: x\"}",
                send(request("/v3/kv/range", body).header("Grpc-Timeout", "x")).body());
    }

    @Test
    void refusesWritesOfOtherOrigins() throws Exception {
        HttpResponse<String> refused = send(request("/v3/kv/put", "{\"key\":\"aw==\"}")
                .headers("Origin", "http://evil.example", "Content-Type", "text/plain"));
        assertEquals(403, refused.statusCode());
        assertTrue(refused.headers().firstValue("Access-Control-Allow-Origin").isEmpty());
        CompletionException failure = assertThrows(
                CompletionException.class,
                () -> http.newWebSocketBuilder()
                        .header("Origin", "http://evil.example")
                        .buildAsync(URI.create("ws://127.0.0.1:" + port + "/v3/watch"), new Messages())
                        .join());
        assertTrue(failure.getCause() instanceof java.net.http.WebSocketHandshakeException, failure::toString);
        assertTrue(calls.isEmpty());
    }

    @Test
    void countsCallsLikeThoseOfGrpcClients() throws Exception {
        send(request("/v3/kv/put", "{\"key\":\"aw==\"}"));
        send(request("/v3/kv/put", "{}"));
        send(request("/v3/lease/keepalive", "{\"ID\":1}{\"ID\":2}"));
        assertEquals(2, count("grpc_server_started_total", "Put", ""));
        assertEquals(1, count("grpc_server_handled_total", "Put", "OK"));
        assertEquals(1, count("grpc_server_handled_total", "Put", "InvalidArgument"));
        assertEquals(2, count("grpc_server_msg_sent_total", "LeaseKeepAlive", ""));
        assertEquals(1, count("grpc_server_handled_total", "LeaseKeepAlive", "OK"));
    }

    private double count(String metric, String method, String code) {
        return metrics.page()
                .lines()
                .filter(line -> line.startsWith(metric + "{")
                        && line.contains("grpc_method=\"" + method + '"')
                        && line.contains(code.isEmpty() ? "" : "grpc_code=\"" + code + '"'))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    @Test
    void streamsEventsAsLines() throws Exception {
        HttpResponse<InputStream> watch =
                http.send(request("/v3/watch", CREATE_WATCH).build(), HttpResponse.BodyHandlers.ofInputStream());
        assertEquals("chunked", watch.headers().firstValue("Transfer-Encoding").orElse(""));
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(watch.body(), StandardCharsets.UTF_8))) {
            assertTrue(new JsonObject(lines.readLine()).getJsonObject("result").getBoolean("created"));
            send(request("/v3/kv/put", "{\"key\":\"aw==\",\"value\":\"dg==\"}"));
            send(request("/v3/kv/deleterange", "{\"key\":\"aw==\"}"));
            assertEquals(
                    "[{\"kv\":{\"key\":\"aw==\",\"create_revision\":\"2\",\"mod_revision\":\"2\",\"version\":\"1\",\"value\":\"dg==\"}}]",
                    events(lines.readLine()));
            assertEquals(
                    "[{\"type\":\"DELETE\",\"kv\":{\"key\":\"aw==\",\"mod_revision\":\"3\"}}]",
                    events(lines.readLine()));
            assertEquals(1, store.openStreams().watchStreams.sum());
        }
        Await.until(
                "the stream ends with the connection",
                () -> store.openStreams().watchStreams.sum() == 0);
    }

    @Test
    void endsStreamsOfHttp2WithTheirRequestOrConnection() {
        var http2 = vertx.createHttpClient(
                new HttpClientOptions().setProtocolVersion(HttpVersion.HTTP_2).setHttp2ClearTextUpgrade(false));
        for (boolean reset : List.of(true, false)) {
            var watch = Await.value(http2.request(HttpMethod.POST, port, "127.0.0.1", "/v3/watch"));
            assertEquals(200, Await.value(watch.send(CREATE_WATCH)).statusCode());
            assertEquals(1, store.openStreams().watchStreams.sum());
            assertEquals(1, clients.openCalls());
            Await.value(reset ? watch.reset() : watch.connection().close());
            Await.until("the watch ends", () -> store.openStreams().watchStreams.sum() == 0);
            Await.until("the request is not counted any more", () -> clients.openCalls() == 0);
        }
    }

    @Test
    void openStreamsDoNotHoldTheBodiesOfTheirRequests() throws Exception {
        int streams = 30;
        byte[] body =
                ("{\"ignored\":\"" + "x".repeat(4_000_000) + "\"}" + CREATE_WATCH).getBytes(StandardCharsets.UTF_8);
        String head = "POST /v3/watch HTTP/1.1\r\nHost: a\r\nContent-Length: " + body.length + "\r\n\r\n";
        long before = usedBytes();
        List<Socket> open = new ArrayList<>(); // not those of a client library, which holds its requests itself
        for (int i = 0; i < streams; i++) {
            Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
            open.add(socket);
            socket.getOutputStream().write(head.getBytes(StandardCharsets.UTF_8));
            socket.getOutputStream().write(body);
            assertEquals('H', socket.getInputStream().read());
        }
        assertEquals(streams, store.openStreams().watchStreams.sum());
        long held = usedBytes() - before;
        for (Socket socket : open) {
            socket.close();
        }
        assertTrue(held < streams * 1_000_000L, () -> held + " bytes");
    }

    private static long usedBytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    private static String events(String response) {
        return new JsonObject(response)
                .getJsonObject("result")
                .getJsonArray("events")
                .encode();
    }

    @Test
    void reportsErrorsOfStreams() throws Exception {
        HttpResponse<String> malformed = send(request("/v3/watch", "{\"create_request\":1}"));
        assertEquals(400, malformed.statusCode());
        assertEquals(
                "{\"error\":{\"code\":3,\"message\":\"proto: syntax error (line 1:19): unexpected token 1\"}}\n",
                malformed.body());
        HttpResponse<String> expired = send(request("/v3/watch", CREATE_WATCH).header("Grpc-Timeout", "50m"));
        assertTrue(
                expired.body().endsWith("\n{\"error\":{\"code\":4,\"message\":\"context deadline exceeded\"}}\n"),
                expired::body);
    }

    @Test
    void leavesTheQueueOfALockAtTheDeadline() throws Exception {
        int locks = serve(new ConcurrencyBackend(vertx, store), ConnectionLimits.DEFAULT);
        send(request("/v3/lease/grant", "{\"ID\":1,\"TTL\":600}"));
        send(request("/v3/lease/grant", "{\"ID\":2,\"TTL\":600}"));
        URI lock = URI.create("http://127.0.0.1:" + locks + "/v3/lock/lock");
        String held =
                send(request("", "{\"name\":\"bA==\",\"lease\":1}").uri(lock)).body();
        HttpResponse<String> late =
                send(request("", "{\"name\":\"bA==\",\"lease\":2}").uri(lock).header("Grpc-Timeout", "300m"));
        assertEquals(504, late.statusCode(), late::body);
        assertEquals("{\"code\":4,\"message\":\"context deadline exceeded\"}", late.body());
        send(request(
                "/v3/kv/deleterange",
                new JsonObject()
                        .put("key", new JsonObject(held).getString("key"))
                        .encode()));
        String queue = "{\"key\":\"bC8=\",\"range_end\":\"bDA=\",\"count_only\":true}";
        Await.until("no caller waits for the lock", () -> !range(queue).containsKey("count"));
    }

    @Test
    void maintenanceEndsWhenItsCallerDisconnects() throws Exception {
        send(request("/v3/kv/put", "{\"key\":\"aw==\"}"));
        member.deleteCompacted = false;
        String body = "{\"revision\":2,\"physical\":true}";
        String head = "POST /v3/kv/compaction HTTP/1.1\r\nHost: localhost\r\nContent-Length: " + body.length();
        try (Socket caller = new Socket(InetAddress.getLoopbackAddress(), port)) {
            caller.getOutputStream().write((head + "\r\n\r\n" + body).getBytes(StandardCharsets.US_ASCII));
            Await.until("the store is compacted", () -> member.kv().compactRevision() == 2);
        }
        Await.until("the call is cancelled", () -> failures.stream().anyMatch(EtcdError.CANCELED::matches));
    }

    private JsonObject range(String body) {
        return new JsonObject(
                http.sendAsync(request("/v3/kv/range", body).build(), HttpResponse.BodyHandlers.ofString())
                        .join()
                        .body());
    }

    @Test
    void acceptsUnknownFieldsOfAnySize() {
        String deep = "[".repeat(9_000) + "]".repeat(9_000);
        for (String unknown :
                List.of("\"x\":" + deep, "\"x\":" + "1".repeat(2_000), "\"" + "x".repeat(60_000) + "\":1")) {
            assertEquals("k", put("{" + unknown + ",\"key\":\"aw==\"}").getKey().toStringUtf8());
        }
        EtcdException tooDeep = assertThrows(EtcdException.class, () -> put("{\"x\":" + "[".repeat(10_000)));
        assertTrue(tooDeep.text().contains("nested too deeply"), tooDeep.text());
        assertEquals(
                18_000_000,
                put("{\"value\":\"" + "A".repeat(24_000_000) + "\"}").getValue().size());
    }

    private static PutRequest put(String json) {
        byte[] text = json.getBytes(StandardCharsets.UTF_8);
        try {
            return PutRequest.parseFrom(Objects.requireNonNull(new JsonDecoder(text).next(PutRequest.getDescriptor())));
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void refusesMalformedWebSocketHandshakes() throws Exception {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(10_000);
            String upgrade = "GET /v3/watch HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n";
            String last = "GET /v3/ HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write((upgrade + last).getBytes(StandardCharsets.US_ASCII));
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertTrue(response.startsWith("HTTP/1.1 400 "), response);
            assertTrue(response.contains("{\"code\":3,\"message\":\"invalid WebSocket handshake: "), response);
        }
    }

    /** Received text messages, and null at the end. */
    private static final class Messages implements WebSocket.Listener {
        private final BlockingQueue<String> received = new LinkedBlockingQueue<>();
        private final StringBuilder partial = new StringBuilder();

        String next() throws InterruptedException {
            return Objects.requireNonNull(received.poll(30, TimeUnit.SECONDS), "no message");
        }

        @Override
        public @Nullable CompletionStage<?> onText(WebSocket socket, CharSequence text, boolean last) {
            partial.append(text);
            if (last) {
                received.add(partial.toString());
                partial.setLength(0);
            }
            socket.request(1);
            return null;
        }

        @Override
        public @Nullable CompletionStage<?> onClose(WebSocket socket, int status, String reason) {
            received.add("closed");
            return null;
        }
    }

    @Test
    void servesStreamsOverWebSocket() throws Exception {
        // A second server that closes idle connections after ten seconds.
        int quick = serve(recorded(store), new ConnectionLimits(100, 100, 1_000, KeepaliveTimes.DEFAULT));
        Messages messages = new Messages();
        WebSocket socket = http.newWebSocketBuilder()
                .subprotocols("Bearer", "t3")
                .buildAsync(URI.create("ws://127.0.0.1:" + quick + "/v3/watch"), messages)
                .join();
        assertEquals("Bearer", socket.getSubprotocol());
        socket.sendText(CREATE_WATCH, true).join();
        assertTrue(messages.next().contains("\"created\":true"));
        assertEquals("t3", Objects.requireNonNull(calls.poll()).token());
        try (Socket idle = new Socket(InetAddress.getLoopbackAddress(), quick)) {
            idle.getOutputStream().write("GET /v3/ HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            idle.getInputStream().readAllBytes(); // until the server closes it
        }
        send(request("/v3/kv/put", "{\"key\":\"aw==\"}"));
        assertTrue(messages.next().contains("\"events\""));
        socket.sendText("{\"cancel_request\":{\"watch_id\":\"0\"}}", true).join();
        assertTrue(messages.next().contains("\"canceled\":true"));
        socket.sendText("{", true).join();
        assertEquals("{\"error\":{\"code\":3,\"message\":\"unexpected EOF\"}}", messages.next());
        assertEquals("closed", messages.next());
        assertEquals(0, store.openStreams().watchStreams.sum());
    }

    @Test
    void keepsTheOrderOfMessagesOnAWebSocket() throws Exception {
        Messages messages = new Messages();
        WebSocket socket = http.newWebSocketBuilder()
                .buildAsync(URI.create("ws://127.0.0.1:" + port + "/v3/watch"), messages)
                .join();
        socket.sendText(CREATE_WATCH.repeat(500), true).join();
        socket.sendText("{\"cancel_request\":{\"watch_id\":499}}", true).join();
        for (int i = 0; i < 500; i++) {
            String created = messages.next();
            assertTrue(created.contains("\"created\":true"), created);
        }
        String cancelled = messages.next();
        assertTrue(cancelled.contains("\"watch_id\":\"499\",\"canceled\":true"), cancelled);
    }

    @Test
    void limitsTheSizeOfMessagesOnAWebSocket() throws Exception {
        Messages messages = new Messages();
        WebSocket socket = http.newWebSocketBuilder()
                .buildAsync(URI.create("ws://127.0.0.1:" + port + "/v3/watch"), messages)
                .join();
        String padding = " ".repeat((64 << 10) - CREATE_WATCH.length());
        socket.sendText(CREATE_WATCH + padding, true).join();
        assertTrue(messages.next().contains("\"created\":true"));
        socket.sendText(CREATE_WATCH + padding + " ", true).join();
        assertEquals("closed", messages.next());
    }

    /** Sends a snapshot of equal messages. */
    private class Flood implements Backend {
        final int total;
        final byte[] message;
        final AtomicInteger sent = new AtomicInteger();
        /** Number of messages that were sent when the client became slow for the first time. */
        final CompletableFuture<Integer> sentUntilFull = new CompletableFuture<>();

        Flood(int total, int messageBytes) {
            this.total = total;
            this.message = SnapshotResponse.newBuilder()
                    .setBlob(ByteString.copyFrom(new byte[messageBytes]))
                    .build()
                    .toByteArray();
        }

        @Override
        public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
            return store.unary(method, request, context);
        }

        @Override
        public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
            vertx.runOnContext(begin -> send(sink));
            return new ReceivedMessages();
        }

        private void send(StreamSink sink) {
            while (sink.writable() && sent.get() < total) {
                sink.send(message);
                sent.incrementAndGet();
            }
            if (sent.get() < total) {
                sentUntilFull.complete(sent.get());
                sink.onWritable(() -> send(sink));
            } else {
                sink.end(null);
            }
        }
    }

    /** Counts the messages of a client. */
    private static class ReceivedMessages implements StreamCall {
        final List<byte[]> messages = new ArrayList<>();

        @Override
        public void message(byte[] request) {
            messages.add(request);
        }

        @Override
        public void halfClose() {}

        @Override
        public void cancel() {}
    }

    @Test
    void appliesBackPressureToSlowReaders() throws Exception {
        Flood flood = new Flood(4_000, 32 << 10);
        HttpResponse<InputStream> response = http.send(
                request("", "")
                        .uri(URI.create("http://127.0.0.1:" + serve(flood, ConnectionLimits.DEFAULT)
                                + "/v3/maintenance/snapshot"))
                        .build(),
                HttpResponse.BodyHandlers.ofInputStream());
        try (BufferedReader lines =
                new BufferedReader(new InputStreamReader(response.body(), StandardCharsets.UTF_8))) {
            assertTrue(lines.readLine().startsWith("{\"result\":{\"blob\":\"AAAA"));
            assertTrue(flood.sent.get() < flood.total, "everything was sent to a client that reads nothing");
            assertEquals(flood.total - 1, lines.lines().count());
        }
    }

    @Test
    void holdsOneLargeResponseForASlowReader() throws Exception {
        Flood flood = new Flood(100, 8 << 20);
        int flooded = serve(flood, ConnectionLimits.DEFAULT);
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), flooded)) {
            socket.getOutputStream()
                    .write("POST /v3/maintenance/snapshot HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n"
                            .getBytes(StandardCharsets.US_ASCII));
            assertEquals(1, flood.sentUntilFull.get(30, TimeUnit.SECONDS));
            assertTrue(clients.heldBytes() > 8 << 20);
        }
        Await.until("nothing is held for a closed connection", () -> clients.heldBytes() == 0);
    }

    /** Reads nothing of a WebSocket. */
    private static final class StalledSocket implements WebSocket.Listener {
        @Override
        public void onOpen(WebSocket socket) {}
    }

    @ParameterizedTest
    @ValueSource(strings = {"HTTP/1.1", "HTTP/2", "WebSocket"})
    void disconnectsStalledReadersWhenMemoryIsShort(String protocol) {
        ClientMemoryLimiter memory = new ClientMemoryLimiter(vertx, new ClientMemoryLimiter.Limits(100, 4 << 20), 1);
        int flooded = serve(new Flood(100, 16 << 20), ConnectionLimits.DEFAULT, memory, null);
        String path = "/v3/maintenance/snapshot";
        var client = vertx.createHttpClient(new HttpClientOptions()
                .setProtocolVersion(protocol.equals("HTTP/2") ? HttpVersion.HTTP_2 : HttpVersion.HTTP_1_1)
                .setHttp2ClearTextUpgrade(false));
        if (protocol.equals("WebSocket")) {
            http.newWebSocketBuilder()
                    .buildAsync(URI.create("ws://127.0.0.1:" + flooded + path), new StalledSocket())
                    .join();
        } else {
            var request = Await.value(client.request(HttpMethod.POST, flooded, "127.0.0.1", path));
            request.response().onSuccess(response -> response.pause());
            Await.value(request.end());
        }
        Await.until("the client is disconnected", () -> memory.closedConnections() == 1);
        Await.until("nothing is held for a closed connection", () -> memory.heldBytes() == 0);
        client.close(); // without this reference, the garbage collector would close it early
    }

    @Test
    void servesWebSocketsWithTls(@TempDir Path directory) throws Exception {
        CertificateAuthority.Validity validity = CertificateAuthority.Validity.of(Duration.ofDays(1));
        CertificateDirectory.open(directory, "ca", validity)
                .issue("a", null, CertificateAuthority.Use.PEER, List.of("127.0.0.1"), validity);
        TlsSettings.KeyFiles keys = new TlsSettings.KeyFiles(
                directory.resolve("a.crt").toString(),
                directory.resolve("a.key").toString());
        TlsCredentials credentials = TlsCredentials.of(
                "both sides",
                new TlsSettings(
                        new TlsSettings.Files(
                                keys, keys, directory.resolve("ca.crt").toString(), null),
                        new TlsSettings.Verification(true, true, List.of(), List.of()),
                        TlsSettings.Protocols.DEFAULT));
        int secure = serve(
                recorded(store),
                ConnectionLimits.DEFAULT,
                clients,
                new ServerTls(
                        credentials::serverContext,
                        false,
                        false,
                        name -> null,
                        credentials::closeWhenRevoked,
                        ServerTls.HANDSHAKE_TIMEOUT_MS));
        URI watch = URI.create("wss://127.0.0.1:" + secure + "/v3/watch");
        Messages messages = new Messages();
        WebSocket socket = HttpClient.newBuilder()
                .sslContext(credentials.clientContext())
                .build()
                .newWebSocketBuilder()
                .buildAsync(watch, messages)
                .join();
        socket.sendText(CREATE_WATCH, true).join();
        assertTrue(messages.next().contains("\"created\":true"));
        send(request("/v3/kv/put", "{\"key\":\"aw==\"}"));
        assertTrue(messages.next().contains("\"events\""));
        assertThrows(
                CompletionException.class,
                () -> http.newWebSocketBuilder().buildAsync(watch, messages).join(),
                "the authority is unknown to this client");
    }

    @Test
    void servesOtherRequestsWhileItReadsManyMessages() throws Exception {
        int total = 5_000;
        CompletableFuture<Integer> before = new CompletableFuture<>();
        CompletableFuture<List<byte[]>> all = new CompletableFuture<>();
        Backend backend = new Flood(0, 0) {
            @Override
            public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
                return new ReceivedMessages() {
                    @Override
                    public void message(byte[] request) {
                        if (messages.isEmpty()) {
                            vertx.runOnContext(other -> before.complete(messages.size()));
                        }
                        super.message(request);
                    }

                    @Override
                    public void halfClose() {
                        all.complete(messages);
                        sink.end(null);
                    }
                };
            }
        };
        StringBuilder body = new StringBuilder();
        for (int id = 1; id <= total; id++) {
            body.append("{\"ID\":").append(id).append('}');
        }
        URI uri = URI.create("http://127.0.0.1:" + serve(backend, ConnectionLimits.DEFAULT) + "/v3/lease/keepalive");
        assertEquals(200, send(request("", body.toString()).uri(uri)).statusCode());
        assertTrue(before.get(30, TimeUnit.SECONDS) < total, "the event loop was blocked");
        List<byte[]> messages = all.get(30, TimeUnit.SECONDS);
        assertEquals(total, messages.size());
        for (int id = 1; id <= total; id++) {
            assertEquals(
                    id, LeaseKeepAliveRequest.parseFrom(messages.get(id - 1)).getID());
        }
    }
}
