package dev.rollcall.agent.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.flags.ConfigLoader;
import dev.rollcall.agent.store.etcd.grpc.ApiFixture;
import dev.rollcall.agent.store.membership.ReplacedAddresses;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.server.ConnectionLimits;
import dev.rollcall.agent.transport.server.KeepaliveTimes;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the calls of an agent without a store share no connection with those of its clients. */
class OwnConnectionTest {
    private static final int MAX_RESETS = 10;
    private static final ByteString KEY = ByteString.copyFromUtf8("k");
    private static final CallContext CLIENT =
            new CallContext(new Caller(Caller.Kind.CLIENT, "127.0.0.1:1", null, null), false, 0);

    private final ApiFixture server = new ApiFixture();
    private final MemoryBackend member = new MemoryBackend();

    @AfterEach
    void close() {
        server.close();
    }

    /** The limit on resets stands for any reason why a member closes a connection. */
    @ParameterizedTest
    @ValueSource(strings = {"client", "auto"})
    void clientsCannotCutTheConnectionOfTheAgent(String name, @TempDir Path directory) throws ConfigException {
        AgentRole role = role(name, directory);
        Backend own = role.ownBackend();
        byte[] put = PutRequest.newBuilder().setKey(KEY).build().toByteArray();
        server.until(
                "the agent is connected",
                () -> server.call(() -> own.unary(EtcdMethod.PUT, put, CallContext.INTERNAL)
                        .transform(done -> Future.succeededFuture(done.succeeded()))));
        Watcher ofAgent = watch(own, CallContext.INTERNAL);
        Watcher ofClient = watch(role.backend(), CLIENT);
        List<Watcher> cancelled = Stream.generate(() -> watch(role.backend(), CLIENT))
                .limit(3 * MAX_RESETS)
                .toList();
        server.run(() -> {
            cancelled.forEach(watcher -> watcher.call.cancel());
            return cancelled;
        });
        server.until("the member closes the connection", () -> ofClient.ended);

        assertFalse(ofAgent.ended, "the watch of the agent has ended");
        server.call(() -> own.unary(EtcdMethod.PUT, put, CallContext.INTERNAL));
        server.until("the agent gets the event", () -> ofAgent.responses.get() == 2);
        assertEquals(
                2, member.contexts.stream().map(CallContext::remote).distinct().count(), "connections");
    }

    private AgentRole role(String name, Path directory) throws ConfigException {
        ConnectionLimits limits = new ConnectionLimits(100, MAX_RESETS, 30_000, KeepaliveTimes.DEFAULT);
        String join = "--join=" + ServerFixture.endpoint(server.serve(member, 0, limits));
        AgentConfig config =
                ConfigLoader.load(new String[] {"--role=" + name, join, "--data-dir=" + directory}, Map.of());
        AgentRole role = name.equals("auto")
                ? new AutoRole(
                        server.vertx(),
                        config,
                        new ReplacedAddresses(config.storage().dataDir()),
                        new Metrics(),
                        false)
                : ClientRole.of(server.vertx(), config);
        server.closeLater(() -> {
            role.stop();
            return Future.succeededFuture();
        });
        return role;
    }

    private Watcher watch(Backend backend, CallContext context) {
        Watcher watcher = new Watcher();
        server.run(() -> {
            watcher.call = backend.open(EtcdMethod.WATCH, context, watcher);
            watcher.call.message(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
                    .build()
                    .toByteArray());
            return watcher;
        });
        server.until("the watch is created", () -> watcher.responses.get() == 1);
        return watcher;
    }

    private static final class Watcher implements StreamSink {
        final AtomicInteger responses = new AtomicInteger();
        volatile StreamCall call = StreamCall.CLOSED;
        volatile boolean ended;

        @Override
        public void send(byte[] message) {
            responses.incrementAndGet();
        }

        @Override
        public boolean writable() {
            return true;
        }

        @Override
        public void onWritable(Runnable handler) {
            handler.run();
        }

        @Override
        public void end(@Nullable EtcdException error) {
            ended = true;
        }
    }
}
