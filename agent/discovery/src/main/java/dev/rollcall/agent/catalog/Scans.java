package dev.rollcall.agent.catalog;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Supplier;

/** Limits the queries that read all instances from the store, because each holds a page. Others wait. Thread-safe. */
final class Scans {
    /** A page as a message, as text and decoded, and the part of the response that is made from it. */
    private static final long SCAN_BYTES = 2 << 20;

    private static final int MAX_RUNNING = 8;
    private static final long MAX_WAIT_MS = 30_000;

    private final Vertx vertx;
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private long free;

    Scans(Vertx vertx, long maxBytes) {
        this.vertx = vertx;
        this.free = Math.max(2, Math.min(MAX_RUNNING, maxBytes / SCAN_BYTES));
    }

    /** Runs a scan on the caller's event loop. Fails with a {@link CatalogException} if there are too many. */
    <T> Future<T> run(Supplier<Future<T>> scan) {
        return acquire()
                .compose(turn ->
                        Future.succeededFuture().compose(start -> scan.get()).andThen(ended -> release()));
    }

    private synchronized Future<Void> acquire() {
        if (free > 0) {
            free--;
            return Future.succeededFuture();
        }
        if (waiting.size() >= Catalog.MAX_QUERIES) {
            return Future.failedFuture(busy());
        }
        Context caller = vertx.getOrCreateContext();
        Promise<Void> turn = Promise.promise();
        Runnable start = () -> caller.runOnContext(task -> turn.complete());
        waiting.add(start);
        long timer = vertx.setTimer(MAX_WAIT_MS, id -> {
            if (withdraw(start)) {
                turn.fail(busy());
            }
        });
        return turn.future().andThen(ended -> vertx.cancelTimer(timer));
    }

    private synchronized boolean withdraw(Runnable start) {
        return waiting.remove(start);
    }

    private synchronized void release() {
        Runnable next = waiting.poll();
        if (next == null) {
            free++;
        } else {
            next.run();
        }
    }

    private static CatalogException busy() {
        return new CatalogException(
                "too many queries read all services from the store: try again later, or ask for" + " single services");
    }
}
