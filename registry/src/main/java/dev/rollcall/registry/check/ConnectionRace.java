package dev.rollcall.registry.check;

import dev.rollcall.registry.loop.EventLoopExecutor;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.net.SocketAddress;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Connects to the first address of a host that accepts the connection, as RFC 8305 describes: the next address is tried
 * when an attempt has failed or is slow. Confined to its loop.
 */
final class ConnectionRace<C> {
    private static final long ATTEMPT_DELAY_MS = 250;

    private final EventLoopExecutor loop;
    private final List<SocketAddress> addresses;
    private final Function<SocketAddress, Future<C>> connect;
    private final Consumer<C> close;
    private final Promise<C> winner = Promise.promise();
    private @Nullable Throwable failure;
    private int started;
    private int failed;
    private long timer = -1;

    ConnectionRace(
            EventLoopExecutor loop,
            List<SocketAddress> addresses,
            Function<SocketAddress, Future<C>> connect,
            Consumer<C> close) {
        this.loop = loop;
        this.addresses = addresses;
        this.connect = connect;
        this.close = close;
    }

    /** Returns the connection. Fails when all attempts have, with the error of a TLS handshake or of the first address. */
    Future<C> run() {
        attemptNext();
        return winner.future();
    }

    private void attemptNext() {
        loop.cancel(timer);
        if (started == addresses.size() || winner.future().isComplete()) {
            return;
        }
        int index = started++;
        if (started < addresses.size()) {
            timer = loop.after(ATTEMPT_DELAY_MS, this::attemptNext);
        }
        // The clients throw on some invalid targets; compose turns the exception into a failed future.
        Future.succeededFuture(addresses.get(index)).compose(connect).onComplete(result -> {
            if (result.failed()) {
                attemptFailed(index, result.cause());
            } else if (!winner.tryComplete(result.result())) {
                close.accept(result.result());
            }
        });
    }

    private void attemptFailed(int index, Throwable cause) {
        if (failure == null || (!isTls(failure) && (index == 0 || isTls(cause)))) {
            failure = cause;
        }
        failed++;
        if (failed == addresses.size()) {
            winner.tryFail(failure);
        } else {
            attemptNext();
        }
    }

    private static boolean isTls(Throwable failure) {
        return TlsFailures.reason(failure) != null;
    }
}
