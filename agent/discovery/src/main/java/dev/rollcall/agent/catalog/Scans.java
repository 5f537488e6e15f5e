package dev.rollcall.agent.catalog;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Limits the queries that read all instances from the store, because each holds a page. Others wait. Thread-safe. */
final class Scans {
    /** A page as a message, as text and decoded, and the part of the response that is made from it. */
    private static final long SCAN_BYTES = 2 << 20;

    private static final int MAX_RUNNING = 8;
    private static final long MAX_WAIT_MS = 30_000;

    private final Vertx vertx;
    private final Queue<Waiting> waiting = new ArrayDeque<>();
    private long free;

    private record Waiting(Context caller, BooleanSupplier abandoned, Promise<Void> turn) {}

    Scans(Vertx vertx, long maxBytes) {
        this.vertx = vertx;
        this.free = Math.max(2, Math.min(MAX_RUNNING, maxBytes / SCAN_BYTES));
    }

    /**
     * Runs a scan on the caller's event loop. Fails with a {@link CatalogException} if there are too many.
     *
     * @param abandoned whether its client is gone
     */
    <T> Future<T> run(BooleanSupplier abandoned, Supplier<Future<T>> scan) {
        return acquire(abandoned)
                .compose(turn ->
                        Future.succeededFuture().compose(start -> scan.get()).andThen(ended -> release()));
    }

    /** Whether scans wait for their turn. */
    synchronized boolean isContended() {
        return !waiting.isEmpty();
    }

    private synchronized Future<Void> acquire(BooleanSupplier abandoned) {
        if (free > 0) {
            free--;
            return Future.succeededFuture();
        }
        List.copyOf(waiting).stream()
                .filter(other -> other.abandoned().getAsBoolean())
                .forEach(this::withdraw);
        if (waiting.size() >= Catalog.MAX_QUERIES) {
            return Future.failedFuture(busy());
        }
        Waiting scan = new Waiting(vertx.getOrCreateContext(), abandoned, Promise.promise());
        waiting.add(scan);
        long timer = vertx.setTimer(MAX_WAIT_MS, id -> withdraw(scan));
        return scan.turn().future().andThen(ended -> vertx.cancelTimer(timer));
    }

    private synchronized void withdraw(Waiting scan) {
        if (waiting.remove(scan)) {
            scan.caller().runOnContext(task -> scan.turn().fail(busy()));
        }
    }

    private synchronized void release() {
        Waiting next = waiting.poll();
        if (next == null) {
            free++;
        } else {
            next.caller().runOnContext(task -> next.turn().complete());
        }
    }

    private static CatalogException busy() {
        return new CatalogException(
                "too many queries read all services from the store: try again later, or ask for" + " single services");
    }
}
