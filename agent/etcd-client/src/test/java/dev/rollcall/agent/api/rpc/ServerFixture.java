package dev.rollcall.agent.api.rpc;

import dev.rollcall.agent.call.Backend;
import dev.rollcall.agent.client.Endpoint;
import dev.rollcall.agent.grpc.ClientConnections;
import dev.rollcall.agent.grpc.ClientMemoryLimiter;
import dev.rollcall.agent.grpc.ConnectionLimits;
import dev.rollcall.agent.grpc.GrpcServer;
import dev.rollcall.agent.grpc.GrpcService;
import dev.rollcall.agent.grpc.ReadinessGate;
import dev.rollcall.agent.grpc.ServerTransport;
import dev.rollcall.registry.fixture.Await;
import dev.rollcall.storage.api.EtcdException;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Starts servers for tests on real sockets, and makes and awaits calls on an event loop. */
public class ServerFixture implements AutoCloseable {
    /** Timeout for a test that hangs. */
    public static final long TIMEOUT_SECONDS = 30;

    private final Vertx vertx = ServerTransport.vertx(new VertxOptions());
    private final Context loop;
    private final List<Supplier<Future<Void>>> closing = new ArrayList<>();

    public ServerFixture() {
        loop = vertx.getOrCreateContext();
    }

    public Vertx vertx() {
        return vertx;
    }

    /** Serves a backend on a free port of the loopback interface. */
    public GrpcServer serve(Backend backend) {
        return serve(backend, 0, ConnectionLimits.DEFAULT);
    }

    public GrpcServer serve(Backend backend, int port, ConnectionLimits limits) {
        ReadinessGate gate = new ReadinessGate();
        gate.open(service(backend));
        return serve(gate, port, limits, 2);
    }

    GrpcService service(Backend backend) {
        return BackendService.of(backend);
    }

    /** Serves the service of a gate; only plain HTTP if the gate is null. */
    GrpcServer serve(@Nullable ReadinessGate gate, int port, ConnectionLimits limits, int loops) {
        ClientConnections connections =
                new ClientConnections(1_000, new ClientMemoryLimiter(vertx, ClientMemoryLimiter.Limits.DEFAULT, loops));
        GrpcServer opened = await(GrpcServer.listen(
                vertx,
                new GrpcServer.Config(List.of(SocketAddress.inetSocketAddress(port, "127.0.0.1")), loops, limits, null),
                connections,
                gate,
                request -> request.response().end("plain http\n")));
        closing.add(() -> {
            connections.drain();
            return opened.close();
        });
        return opened;
    }

    public static Endpoint endpoint(GrpcServer server) {
        return new Endpoint("127.0.0.1", server.addresses().get(0).port());
    }

    /** Makes a call on an event loop and waits for its outcome. */
    public <T> T call(Supplier<Future<T>> call) {
        return await(on(call));
    }

    /** Makes a call that must fail, and returns its failure. */
    public Throwable failure(Supplier<? extends Future<?>> call) {
        Promise<Throwable> outcome = Promise.promise();
        loop.runOnContext(
                v -> call.get().onComplete(value -> outcome.fail("succeeded with " + value), outcome::complete));
        return await(outcome.future());
    }

    public EtcdException error(Supplier<? extends Future<?>> call) {
        Throwable cause = failure(call);
        if (cause instanceof EtcdException error) {
            return error;
        }
        throw new AssertionError("not an error of the API", cause);
    }

    public <T> Future<T> on(Supplier<Future<T>> call) {
        Promise<T> outcome = Promise.promise();
        loop.runOnContext(v -> {
            try {
                call.get().onComplete(outcome);
            } catch (RuntimeException e) {
                outcome.fail(e);
            }
        });
        return outcome.future();
    }

    /** Runs something on the event loop and returns what it returns. */
    public <T> T run(Supplier<T> work) {
        return call(() -> Future.succeededFuture(work.get()));
    }

    public static <T> T await(Future<T> future) {
        return Await.value(future);
    }

    /** Polls a condition until it is true. */
    public void until(String what, Callable<Boolean> condition) {
        Await.until(what, condition);
    }

    public void closeLater(Supplier<Future<Void>> close) {
        closing.add(close);
    }

    @Override
    public void close() {
        for (int i = closing.size() - 1; i >= 0; i--) {
            await(closing.get(i).get());
        }
        await(vertx.close());
    }
}
