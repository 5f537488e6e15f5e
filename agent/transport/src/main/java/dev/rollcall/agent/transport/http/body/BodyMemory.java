package dev.rollcall.agent.transport.http.body;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory that bodies take in requests and responses. Requests that exceed it are queued. Thread-safe.
 */
public final class BodyMemory {
    /** Limit of queued requests. */
    private static final int MAX_QUEUED = 10_000;
    /** Requests that were queued for longer fail, for example while the store does not respond. */
    private static final long MAX_QUEUED_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final long maxBytes;
    private final Deque<Queued> queue = new ArrayDeque<>();
    private long heldBytes;

    private record Queued(
            long bytes, long sinceNanos, @Nullable Context context, Promise<Void> reserved) {

        void end(@Nullable RejectedException failure) {
            if (context == null) {
                reserved.complete(null, failure);
            } else {
                context.runOnContext(v -> reserved.complete(null, failure));
            }
        }
    }

    /** @param maxBytes limit of all requests together */
    public BodyMemory(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Runs a task with reserved memory, at once if there is enough. Fails with a {@link RejectedException} if too many
     * requests are queued.
     *
     * @param bytes what the task needs until its future completes
     */
    public <T> Future<T> hold(long bytes, Supplier<Future<T>> task) {
        return reserve(bytes)
                .compose(reserved ->
                        Future.succeededFuture().compose(start -> task.get()).onComplete(ended -> release(bytes)));
    }

    /** Memory held now. */
    public synchronized long heldBytes() {
        return heldBytes;
    }

    /** Number of queued requests. While there are any, slow clients are disconnected early. */
    public synchronized int queued() {
        return queue.size();
    }

    private synchronized Future<Void> reserve(long bytes) {
        if (queue.isEmpty() && fits(bytes)) {
            heldBytes += bytes;
            return Future.succeededFuture();
        }
        if (queue.size() >= MAX_QUEUED) {
            return Future.failedFuture(overloaded());
        }
        Queued queued = new Queued(bytes, System.nanoTime(), Vertx.currentContext(), Promise.promise());
        queue.add(queued);
        return queued.reserved().future();
    }

    /** A lone request always fits. */
    private boolean fits(long bytes) {
        return heldBytes == 0 || heldBytes + bytes <= maxBytes;
    }

    private synchronized void release(long bytes) {
        heldBytes -= bytes;
        while (!queue.isEmpty()) {
            Queued next = queue.element();
            boolean expired = System.nanoTime() - next.sinceNanos() > MAX_QUEUED_NANOS;
            if (!expired && !fits(next.bytes())) {
                return;
            }
            queue.remove();
            heldBytes += expired ? 0 : next.bytes();
            next.end(expired ? overloaded() : null);
        }
    }

    private static RejectedException overloaded() {
        return new RejectedException(503, "too many requests in progress: try again");
    }
}
