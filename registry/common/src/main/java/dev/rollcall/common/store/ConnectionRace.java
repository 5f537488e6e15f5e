package dev.rollcall.common.store;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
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
    private final Function<A, CompletionStage<C>> connect;
    private final Consumer<C> close;
    private final Predicate<Throwable> isTls;
    private final CompletableFuture<C> winner = new CompletableFuture<>();
    private @Nullable Throwable failure;
    private int started;
    private int failed;
    private long timer = -1;

    /**
     * @param addresses at least one, in the order of preference
     * @param connect connects to one address, with a timeout; must not throw
     * @param close closes a connection that was established too late
     */
    public ConnectionRace(
            EventLoop loop,
            List<A> addresses,
            Function<A, CompletionStage<C>> connect,
            Consumer<C> close,
            Predicate<Throwable> isTls) {
        this.loop = loop;
        this.addresses = addresses;
        this.connect = connect;
        this.close = close;
        this.isTls = isTls;
    }

    /** Returns the connection. Fails when all attempts have, with the error of a TLS handshake or of the first address. */
    public CompletionStage<C> run() {
        attemptNext();
        return winner;
    }

    private void attemptNext() {
        loop.cancel(timer);
        if (started == addresses.size() || winner.isDone()) {
            return;
        }
        int index = started++;
        if (started < addresses.size()) {
            timer = loop.after(ATTEMPT_DELAY_MS, this::attemptNext);
        }
        var unused = connect.apply(addresses.get(index)).whenComplete((connection, cause) -> {
            if (cause != null) {
                attemptFailed(index, cause);
            } else if (!winner.complete(connection)) {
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
            winner.completeExceptionally(failure);
        } else {
            attemptNext();
        }
    }
}
