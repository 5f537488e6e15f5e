package dev.rollcall.agent.store.etcd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.EndpointClient;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.RecordedResponses;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.server.ConnectionLimits;
import dev.rollcall.agent.transport.server.GrpcServer;
import dev.rollcall.agent.transport.server.KeepaliveTimes;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.LeaseKeepAliveRequest;
import dev.rollcall.storage.api.LeaseKeepAliveResponse;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests calls, streams, metadata and limits with {@link EndpointClient}. */
class EtcdGrpcServiceTest {
    private final ApiFixture server = new ApiFixture();
    private final MemoryBackend backend = new MemoryBackend();
    private EndpointClient client;

    @BeforeEach
    void serve() {
        GrpcServer port = server.serve(backend);
        client = new EndpointClient(server.vertx(), ServerFixture.endpoint(port), ClientOptions.DEFAULT);
        server.closeLater(client::close);
    }

    @AfterEach
    void close() {
        server.close();
    }

    @Test
    void servesUnaryCalls() throws Exception {
        unary(EtcdMethod.PUT, put("k", "v"));
        RangeResponse found = RangeResponse.parseFrom(unary(EtcdMethod.RANGE, get("k")));
        assertEquals("v", found.getKvs(0).getValue().toStringUtf8());
        assertEquals(2, found.getHeader().getRevision());
        assertTrue(backend.threads.stream().allMatch(thread -> thread.contains("eventloop")));
    }

    @Test
    void metricsHaveTheNamesOfEtcd() throws Exception {
        backend.fail(EtcdMethod.DELETE_RANGE, EtcdError.NO_LEADER.exception());
        unary(EtcdMethod.PUT, put("k", "v"));
        unary(EtcdMethod.PUT, put("k", "w"));
        error(EtcdMethod.DELETE_RANGE, get("k"));
        String page = server.metrics().page();
        String put = "{grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 2\n";
        assertTrue(page.contains("grpc_server_started_total" + put), page);
        assertTrue(page.contains("grpc_server_msg_received_total" + put), page);
        assertTrue(page.contains("grpc_server_msg_sent_total" + put), page);
        assertTrue(page.contains("grpc_server_handling_seconds_count" + put), page);
        assertTrue(
                page.contains("grpc_server_handled_total{grpc_code=\"Unavailable\",grpc_method=\"DeleteRange\","
                        + "grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 1\n"),
                page);
        assertTrue(
                page.contains("etcd_server_client_requests_total{client_api_version=\"unknown\",type=\"unary\"} 3\n"),
                page);
        assertFalse(page.contains("grpc_method=\"Watch\""), "a method that was never called is listed");
        assertFalse(page.contains("etcd_network_client_grpc_received_bytes_total 0\n"), page);
        assertFalse(page.contains("etcd_network_client_grpc_sent_bytes_total 0\n"), page);
    }

    @Test
    void errorsKeepCodeAndText() {
        EtcdException empty = error(EtcdMethod.RANGE, get(""));
        assertEquals(3, empty.code());
        assertEquals("etcdserver: key is not provided", empty.text());
        for (EtcdError every : EtcdError.values()) {
            backend.fail(EtcdMethod.PUT, every.exception());
            EtcdException seen = error(EtcdMethod.PUT, put("k", "v"));
            assertEquals(every.code(), seen.code());
            assertEquals(every.text(), seen.text());
        }
    }

    @Test
    void errorTextsAreNotChanged() {
        for (String text : List.of("", "100% + 2", "a\nb\tc", "naïve 日本 \uD83D\uDE00", "%41", "=?&/:")) {
            backend.fail(EtcdMethod.PUT, new EtcdException(9, text));
            assertEquals(text, error(EtcdMethod.PUT, put("k", "v")).text());
        }
    }

    @Test
    void invalidMessageFailsAsInGrpcGo() {
        EtcdException error =
                server.error(() -> client.unary(EtcdMethod.RANGE, new byte[] {(byte) 0xff, 1}, CallContext.INTERNAL));
        assertEquals(13, error.code());
        assertTrue(error.text().startsWith("grpc: error unmarshalling request: "), error.text());
    }

    @Test
    void tooLongMessageDoesNotCloseTheConnection() {
        int limit = 1_572_864 + 512 * 1024;
        EtcdException error = error(EtcdMethod.PUT, put("k", "x".repeat(limit)));
        assertEquals(8, error.code());
        assertEquals("grpc: received message larger than max (" + (limit + 8) + " vs. " + limit + ")", error.text());
        assertEquals(0, backend.executions(EtcdMethod.PUT));
        unary(EtcdMethod.PUT, put("k", "x".repeat(limit - 100)));
        assertEquals(1, backend.executions(EtcdMethod.PUT));
    }

    @Test
    void passesMetadataToTheBackend() {
        server.call(() -> client.unary(
                EtcdMethod.RANGE,
                bytes(get("k")),
                new CallContext(new Caller(Caller.Kind.CLIENT, "ignored", "secret.7", null), true, 4_000)));
        CallContext seen = backend.contexts.get(0);
        assertTrue(seen.requireLeader());
        assertEquals("secret.7", seen.token());
        assertTrue(seen.timeoutMs() > 3_000 && seen.timeoutMs() <= 4_000);
        assertTrue(seen.remote().startsWith("127.0.0.1:"), seen.remote());
        unary(EtcdMethod.RANGE, get("k"));
        CallContext plain = backend.contexts.get(1);
        assertFalse(plain.requireLeader());
        assertNull(plain.token());
        assertEquals(0, plain.timeoutMs());
    }

    @Test
    void watchReceivesEventsAndIsCancelledOnce() throws Exception {
        RecordedResponses responses = new RecordedResponses();
        StreamCall watch = watch(responses, "k");
        assertTrue(WatchResponse.parseFrom(responses.message()).getCreated());
        unary(EtcdMethod.PUT, put("k", "1"));
        unary(EtcdMethod.PUT, put("k", "2"));
        long seen = 0;
        while (seen < 3) {
            WatchResponse response = WatchResponse.parseFrom(responses.message());
            assertEquals(Math.max(2, seen + 1), response.getEvents(0).getKv().getModRevision());
            seen = response.getEvents(response.getEventsCount() - 1).getKv().getModRevision();
        }
        server.run(() -> {
            watch.cancel();
            return true;
        });
        server.until("the backend has cancelled the stream", () -> backend.openStreams.get() == 0);
        unary(EtcdMethod.PUT, put("k", "3"));
        assertEquals(1, backend.cancelled.get());
    }

    @Test
    void lostConnectionsCancelTheirStreams() {
        RecordedResponses responses = new RecordedResponses();
        RecordedResponses halfClosed = new RecordedResponses();
        watch(responses, "a");
        StreamCall other = watch(halfClosed, "b");
        server.run(() -> {
            other.halfClose();
            return true;
        });
        responses.message();
        halfClosed.message();
        client.disconnect();
        EtcdException lost = Objects.requireNonNull(responses.end());
        assertEquals(14, lost.code());
        assertEquals("rollcall: connection to " + client.endpoint() + " lost", lost.text());
        assertEquals(14, Objects.requireNonNull(halfClosed.end()).code());
        server.until("both are cancelled", () -> backend.openStreams.get() == 0);
        assertEquals(2, backend.cancelled.get());
        unary(EtcdMethod.PUT, put("k", "v"));
    }

    @Test
    void backendCanEndStreams() {
        RecordedResponses responses = new RecordedResponses();
        watch(responses, "k");
        responses.message();
        backend.endStreams(EtcdError.NO_LEADER.exception());
        EtcdException end = Objects.requireNonNull(responses.end());
        assertEquals(14, end.code());
        assertEquals("etcdserver: no leader", end.text());
        assertEquals(0, backend.cancelled.get());
    }

    @Test
    void streamFailsWithTheErrorOfTheBackend() {
        backend.fail(EtcdMethod.WATCH, EtcdError.PERMISSION_DENIED.exception());
        RecordedResponses responses = new RecordedResponses();
        watch(responses, "k");
        assertEquals(
                "etcdserver: permission denied",
                Objects.requireNonNull(responses.end()).text());
    }

    @Test
    void invalidMessageEndsTheStream() {
        RecordedResponses responses = new RecordedResponses();
        server.run(() -> {
            StreamCall call = client.open(EtcdMethod.WATCH, CallContext.INTERNAL, responses);
            call.message(new byte[] {(byte) 0xff, 1});
            return call;
        });
        assertEquals(13, Objects.requireNonNull(responses.end()).code());
        server.until("the backend has cancelled the stream", () -> backend.openStreams.get() == 0);
    }

    @Test
    void halfClosedKeepAliveStreamCompletes() throws Exception {
        long lease = backend.store().grant(0, 30);
        RecordedResponses responses = new RecordedResponses();
        server.run(() -> {
            StreamCall call = client.open(EtcdMethod.LEASE_KEEP_ALIVE, CallContext.INTERNAL, responses);
            call.message(bytes(LeaseKeepAliveRequest.newBuilder().setID(lease).build()));
            call.halfClose();
            return call;
        });
        assertEquals(30, LeaseKeepAliveResponse.parseFrom(responses.message()).getTTL());
        assertNull(responses.end());
    }

    @Test
    void streamEndsAtItsDeadline() {
        RecordedResponses responses = new RecordedResponses();
        server.run(() -> {
            StreamCall call = client.open(
                    EtcdMethod.WATCH,
                    new CallContext(new Caller(Caller.Kind.CLIENT, "", null, null), false, 50),
                    responses);
            call.message(bytes(watchOf("k")));
            return call;
        });
        EtcdException end = Objects.requireNonNull(responses.end());
        assertEquals(4, end.code());
        assertEquals("context deadline exceeded", end.text());
        server.until("the backend has cancelled the stream", () -> backend.openStreams.get() == 0);
    }

    @Test
    void hundredsOfStreamsShareAConnection() {
        List<RecordedResponses> all = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            RecordedResponses responses = new RecordedResponses();
            all.add(responses);
            watch(responses, "k");
        }
        all.forEach(RecordedResponses::message);
        unary(EtcdMethod.PUT, put("k", "v"));
        all.forEach(RecordedResponses::message);
        assertEquals(500, backend.openStreams.get());
        assertEquals(
                1, backend.contexts.stream().map(CallContext::remote).distinct().count());
    }

    @Test
    void connectionSurvivesThousandsOfResets() {
        RecordedResponses survivor = new RecordedResponses();
        watch(survivor, "k");
        survivor.message();
        for (int round = 0; round < 20; round++) {
            List<StreamCall> calls = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                RecordedResponses responses = new RecordedResponses();
                calls.add(watch(responses, "other"));
                responses.message();
            }
            server.run(() -> {
                calls.forEach(StreamCall::cancel);
                return true;
            });
        }
        server.until("all are gone", () -> backend.openStreams.get() == 1);
        unary(EtcdMethod.PUT, put("k", "v"));
        survivor.message();
        assertEquals(2_000, backend.cancelled.get());
        assertEquals(
                1, backend.contexts.stream().map(CallContext::remote).distinct().count());
    }

    @Test
    void tooManyResetsPerSecondCloseTheConnection() {
        GrpcServer guarded = server.serve(backend, 0, new ConnectionLimits(1_000, 20, 30_000, KeepaliveTimes.DEFAULT));
        EndpointClient other =
                new EndpointClient(server.vertx(), ServerFixture.endpoint(guarded), ClientOptions.DEFAULT);
        server.closeLater(other::close);
        RecordedResponses survivor = new RecordedResponses();
        server.run(() -> {
            other.open(EtcdMethod.WATCH, CallContext.INTERNAL, survivor).message(bytes(watchOf("k")));
            return true;
        });
        survivor.message();
        List<StreamCall> calls = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            RecordedResponses responses = new RecordedResponses();
            calls.add(server.run(() -> {
                StreamCall call = other.open(EtcdMethod.WATCH, CallContext.INTERNAL, responses);
                call.message(bytes(watchOf("k")));
                return call;
            }));
            responses.message();
        }
        server.run(() -> {
            calls.forEach(StreamCall::cancel);
            return true;
        });
        assertEquals(14, Objects.requireNonNull(survivor.end()).code());
    }

    @Test
    void responseAfterTheDeadlineIsDropped() {
        unary(EtcdMethod.PUT, put("k", "v")); // connects, which may take longer than the deadline
        Promise<Void> gate = backend.hold(EtcdMethod.PUT);
        EtcdException gone = server.error(() -> client.unary(
                EtcdMethod.PUT,
                bytes(put("k", "v")),
                new CallContext(new Caller(Caller.Kind.CLIENT, "", null, null), false, 50)));
        assertEquals("etcdserver: request timed out", gone.text());
        backend.restore(EtcdMethod.PUT);
        gate.complete();
        unary(EtcdMethod.PUT, put("k", "v"));
    }

    private byte[] unary(EtcdMethod method, MessageLite request) {
        return server.call(() -> client.unary(method, bytes(request), CallContext.INTERNAL));
    }

    private EtcdException error(EtcdMethod method, MessageLite request) {
        return server.error(() -> client.unary(method, bytes(request), CallContext.INTERNAL));
    }

    private StreamCall watch(RecordedResponses responses, String key) {
        return server.run(() -> {
            StreamCall call = client.open(EtcdMethod.WATCH, CallContext.INTERNAL, responses);
            call.message(bytes(watchOf(key)));
            return call;
        });
    }

    private static WatchRequest watchOf(String key) {
        return WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)))
                .build();
    }

    private static byte[] bytes(MessageLite message) {
        return message.toByteArray();
    }

    private static PutRequest put(String key, String value) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build();
    }

    private static RangeRequest get(String key) {
        return RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    }
}
