package dev.rollcall.agent.transport.net;

import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Keeps listeners open at a set of addresses that changes. Thread-safe; updates run one after the other.
 *
 * @param <A> describes where and how one listener listens
 */
public final class ListenerSet<A> {
    /** A listener that is open. */
    @FunctionalInterface
    public interface Open {
        Future<?> close();
    }

    private final Function<A, Future<Open>> opener;
    private final Map<A, Open> open = new ConcurrentHashMap<>();
    private Future<Void> lastUpdate = Future.succeededFuture();
    private boolean closed;

    public ListenerSet(Function<A, Future<Open>> opener) {
        this.opener = opener;
    }

    /** Closes all other listeners, then opens the missing ones. Fails if one cannot be opened; the next update retries it. */
    public synchronized Future<Void> update(Collection<A> wanted) {
        if (!closed) {
            lastUpdate = lastUpdate.transform(done -> closeAllBut(wanted)).transform(done -> openMissing(wanted));
        }
        return lastUpdate;
    }

    private Future<?> closeAllBut(Collection<A> wanted) {
        List<Future<?>> closing = new ArrayList<>();
        open.forEach((address, listener) -> {
            if (!wanted.contains(address)) {
                closing.add(listener.close());
            }
        });
        open.keySet().retainAll(wanted);
        return Future.join(closing);
    }

    /** Opens them in turn, so that a conflict between two is always reported for the later one. */
    private Future<Void> openMissing(Collection<A> wanted) {
        List<Future<?>> opening = new ArrayList<>();
        Future<?> previous = Future.succeededFuture();
        for (A address : new LinkedHashSet<>(wanted)) {
            if (!open.containsKey(address)) {
                previous = previous.transform(done -> opener.apply(address)).map(listener -> {
                    open.put(address, listener);
                    return listener;
                });
                opening.add(previous);
            }
        }
        return Future.join(opening).mapEmpty();
    }

    /** Closes all listeners. Later updates have no effect. */
    public synchronized Future<Void> close() {
        Future<Void> closing = update(List.of());
        closed = true;
        return closing;
    }
}
