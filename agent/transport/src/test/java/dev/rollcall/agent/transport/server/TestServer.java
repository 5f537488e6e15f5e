package dev.rollcall.agent.transport.server;

import dev.rollcall.agent.transport.http.message.DirectRoute;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Starts servers on free ports of the loopback interface, and runs and awaits calls of a test. */
final class TestServer implements AutoCloseable {
    /** A limit for a test that hangs, not for a slow machine. */
    static final long TIMEOUT_S = 30;

    final Vertx vertx;
    final TestService service = new TestService();
    private final Context context;
    private final List<Supplier<Future<Void>>> closing = new ArrayList<>();
    private ClientMemoryLimiter memory;
    private ClientConnections connections;
    private Handler<HttpServerRequest> http = request -> request.response().end("plain http\n");

    private DirectRoute direct = DirectRoute.NONE;

    TestServer() {
        this(VertxOptions.DEFAULT_EVENT_LOOP_POOL_SIZE);
    }

    TestServer(int eventLoops) {
        vertx = ServerTransport.vertx(new VertxOptions().setEventLoopPoolSize(eventLoops));
        context = vertx.getOrCreateContext();
        memory = new ClientMemoryLimiter(vertx, ClientMemoryLimiter.Limits.DEFAULT, 2);
        connections = new ClientConnections(1_000, memory);
    }

    /** Limits of the servers that are opened from now on. */
    TestServer limit(int maxConnections, ClientMemoryLimiter.Limits limits, int eventLoops) {
        memory = new ClientMemoryLimiter(vertx, limits, eventLoops);
        connections = new ClientConnections(maxConnections, memory);
        return this;
    }

    /** Serves plain HTTP of the servers that are opened from now on. */
    TestServer http(Handler<HttpServerRequest> handler) {
        http = handler;
        return this;
    }

    TestServer direct(DirectRoute route) {
        direct = route;
        return this;
    }

    ClientMemoryLimiter memory() {
        return memory;
    }

    ClientConnections connections() {
        return connections;
    }

    /** A gate that is open. */
    ReadinessGate ready() {
        ReadinessGate gate = new ReadinessGate();
        gate.open(service.service());
        return gate;
    }

    /** Returns the port. */
    int listen() {
        return port(listen(ready(), ConnectionLimits.DEFAULT, null));
    }

    int listen(@Nullable ReadinessGate gate, ConnectionLimits limits) {
        return port(listen(gate, limits, null));
    }

    GrpcServer listen(@Nullable ReadinessGate gate, ConnectionLimits limits, @Nullable ServerTls tls) {
        GrpcServer server = await(GrpcServer.listen(
                vertx,
                new GrpcServer.Config(List.of(SocketAddress.inetSocketAddress(0, "127.0.0.1")), 1, limits, tls, direct),
                connections,
                gate,
                http));
        closing.add(server::close);
        return server;
    }

    static int port(GrpcServer server) {
        return server.addresses().get(0).port();
    }

    /** Makes a call on an event loop and waits for its result. */
    <T> T call(Supplier<Future<T>> call) {
        Promise<T> result = Promise.promise();
        context.runOnContext(v -> {
            try {
                call.get().onComplete(result);
            } catch (RuntimeException e) {
                result.fail(e);
            }
        });
        return await(result.future());
    }

    /** Connects and sends before the timeouts of the connection start, by blocking the event loop. There must be only one. */
    <T> T beforeTimeouts(Callable<T> connect) {
        return call(() -> {
            try {
                return Future.succeededFuture(connect.call());
            } catch (Exception e) {
                return Future.failedFuture(e);
            }
        });
    }

    static <T> T await(Future<T> future) {
        return Await.value(future);
    }

    /** Polls a condition until it is true. */
    void until(String what, Callable<Boolean> condition) {
        Await.until(what, condition);
    }

    void closeLater(Supplier<Future<Void>> close) {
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
