package dev.rollcall.agent.storeclient;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.etcd.grpc.ApiFixture;
import dev.rollcall.agent.store.etcd.grpc.EtcdGrpcService;
import dev.rollcall.agent.store.etcd.grpc.GrpcMetrics;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.server.ClientConnections;
import dev.rollcall.agent.transport.server.ClientMemoryLimiter;
import dev.rollcall.agent.transport.server.ConnectionLimits;
import dev.rollcall.agent.transport.server.GrpcServer;
import dev.rollcall.agent.transport.server.ReadinessGate;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import io.vertx.core.Future;
import io.vertx.core.net.SocketAddress;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests what a member without memory does with a connection that carries the calls of many clients. */
class StalledForwardedCallsTest {
    private static final CallContext CLIENT =
            new CallContext(new Caller(Caller.Kind.CLIENT, "127.0.0.1:1", null, null), false, 0);

    private final ApiFixture server = new ApiFixture();
    private final ClientMemoryLimiter memory =
            new ClientMemoryLimiter(server.vertx(), new ClientMemoryLimiter.Limits(100, 1 << 20), 1);
    private final Upstream upstream = new Upstream(
            server.vertx(), List.of(serve()), ClientOptions.DEFAULT.forForwarding(), new Random(1), 16L << 20);

    @AfterEach
    void close() {
        ServerFixture.await(upstream.close());
        server.close();
    }

    @Test
    void clientThatDoesNotReadDoesNotCutOtherClients() {
        server.until(
                "the agent is connected",
                () -> server.call(() -> upstream.unary(EtcdMethod.STATUS, new byte[0], CLIENT)
                        .transform(done -> Future.succeededFuture(done.succeeded()))));
        Watcher other = watch("small");
        Watcher slow = watch("large");
        slow.reading = false;
        put("large", 1_200_000);
        server.until("the slow watch has ended", () -> slow.ended);

        assertEquals(0, memory.closedConnections());
        put("small", 1);
        server.until("the other watch continues", () -> other.responses.get() == 2);
        server.until("all memory is released", () -> memory.heldBytes() == 0);
    }

    private StoreEndpoint serve() {
        ReadinessGate gate = new ReadinessGate();
        gate.open(EtcdGrpcService.of(
                new MemoryBackend(), 1_572_864, false, new GrpcMetrics(new Metrics()), others -> {}));
        List<SocketAddress> address = List.of(SocketAddress.inetSocketAddress(0, "127.0.0.1"));
        GrpcServer member = ServerFixture.await(GrpcServer.listen(
                server.vertx(),
                new GrpcServer.Config(address, 1, ConnectionLimits.DEFAULT, null),
                new ClientConnections(10, memory),
                gate,
                request -> request.response().end()));
        server.closeLater(member::close);
        return ServerFixture.endpoint(member);
    }

    private void put(String key, int bytes) {
        PutRequest request = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(new byte[bytes]))
                .build();
        server.call(() -> upstream.unary(EtcdMethod.PUT, request.toByteArray(), CLIENT));
    }

    private Watcher watch(String key) {
        Watcher watcher = new Watcher();
        WatchRequest request = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)))
                .build();
        server.run(() -> {
            upstream.open(EtcdMethod.WATCH, CLIENT, watcher).message(request.toByteArray());
            return watcher;
        });
        server.until("the watch is created", () -> watcher.responses.get() == 1);
        return watcher;
    }

    private static final class Watcher implements StreamSink {
        final AtomicInteger responses = new AtomicInteger();
        volatile boolean reading = true;
        volatile boolean ended;

        @Override
        public void send(byte[] message) {
            responses.incrementAndGet();
        }

        @Override
        public boolean writable() {
            return reading;
        }

        @Override
        public void onWritable(Runnable handler) {}

        @Override
        public void end(@Nullable EtcdException error) {
            ended = true;
        }
    }
}
