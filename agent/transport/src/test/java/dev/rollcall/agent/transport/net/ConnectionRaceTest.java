package dev.rollcall.agent.transport.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.registry.platform.loop.ConnectionRace;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.net.SocketAddress;
import java.net.ConnectException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ConnectionRaceTest {
    private static final SocketAddress ONE = SocketAddress.inetSocketAddress(1, "10.0.0.1");
    private static final SocketAddress TWO = SocketAddress.inetSocketAddress(1, "10.0.0.2");
    private static final SocketAddress THREE = SocketAddress.inetSocketAddress(1, "10.0.0.3");

    private final Vertx vertx = Vertx.vertx();
    private final Queue<SocketAddress> discarded = new ConcurrentLinkedQueue<>();

    @AfterEach
    void close() throws Exception {
        vertx.close().toCompletionStage().toCompletableFuture().get(10, TimeUnit.SECONDS);
    }

    @Test
    @SuppressWarnings("ReferenceEquality")
    void triesNextAddressAfterFailureAndSilence() throws Exception {
        Promise<SocketAddress> silent = Promise.promise();
        SocketAddress connected = run(address -> {
            if (address == ONE) {
                return Future.failedFuture(new ConnectException());
            }
            return address == TWO ? silent.future() : Future.succeededFuture(address);
        });
        assertEquals(THREE, connected);
        silent.complete(TWO);
        assertEquals(List.of(TWO), List.copyOf(discarded));
    }

    @Test
    void failsAfterAllAddresses() {
        Queue<SocketAddress> tried = new ConcurrentLinkedQueue<>();
        ExecutionException error = assertThrows(
                ExecutionException.class,
                () -> run(address -> {
                    tried.add(address);
                    return Future.failedFuture(new ConnectException());
                }));
        assertInstanceOf(ConnectException.class, error.getCause());
        assertEquals(List.of(ONE, TWO, THREE), List.copyOf(tried));
    }

    private SocketAddress run(Function<SocketAddress, Future<SocketAddress>> connect) throws Exception {
        Promise<SocketAddress> outcome = Promise.promise();
        vertx.runOnContext(v -> new ConnectionRace<SocketAddress, SocketAddress>(
                        new VertxEventLoop(vertx), List.of(ONE, TWO, THREE), connect, discarded::add, failure -> false)
                .run()
                .onComplete(outcome));
        return outcome.future().toCompletionStage().toCompletableFuture().get(10, TimeUnit.SECONDS);
    }
}
