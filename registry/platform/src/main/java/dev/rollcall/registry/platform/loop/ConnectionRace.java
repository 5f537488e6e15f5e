package dev.rollcall.registry.platform.loop;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Connects to the first address of a host that accepts the connection, as RFC 8305 describes: the next address is tried
 * when an attempt has failed or is slow. Confined to its loop.
 */
public final class ConnectionRace<A, C> {
    private static final long ATTEMPT_DELAY_MS = 250;

    private final EventLoop loop;
    private final List<A> addresses;
    private final Function<A, Future<C>> connect;
    private final Consumer<C> close;
    private final Predicate<Throwable> isTls;
    private final Promise<C> winner = Promise.promise();
    private @Nullable Throwable failure;
    private int started;
    private int failed;
    private long timer = -1;

    /**
     * @param addresses at least one, in the order of preference
     * @param connect connects to one address, with a timeout
     * @param close closes a connection that was established too late
     */
    public ConnectionRace(
            EventLoop loop,
            List<A> addresses,
            Function<A, Future<C>> connect,
            Consumer<C> close,
            Predicate<Throwable> isTls) {
        this.loop = loop;
        this.addresses = addresses;
        this.connect = connect;
        this.close = close;
        this.isTls = isTls;
    }

    /** Returns the connection. Fails when all attempts have, with the error of a TLS handshake or of the first address. */
    public Future<C> run() {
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
        // Clients throw on some invalid addresses; compose turns the exception into a failed attempt.
        Future.succeededFuture(addresses.get(index)).compose(connect).onComplete((connection, cause) -> {
            if (cause != null) {
                attemptFailed(index, cause);
            } else if (!winner.tryComplete(connection)) {
                close.accept(connection);
            }
        });
    }

    private void attemptFailed(int index, Throwable cause) {
        if (failure == null || (!isTls.test(failure) && (index == 0 || isTls.test(cause)))) {
            failure = cause;
        }
        failed++;
        if (failed == addresses.size()) {
            winner.fail(failure);
        } else {
            attemptNext();
        }
    }
}
