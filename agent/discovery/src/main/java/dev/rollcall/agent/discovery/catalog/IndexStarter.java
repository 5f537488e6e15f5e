package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.agent.discovery.catalog.CatalogStatus.State;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the index on demand in a separate thread, because loading thousands of classes takes many seconds on a busy
 * machine. Retries a failed start after a delay.
 */
final class IndexStarter {
    private static final Logger log = LoggerFactory.getLogger(IndexStarter.class);

    private final Supplier<InstanceIndex> factory;
    private final long retryNanos;
    private @Nullable CompletableFuture<InstanceIndex> attempt;
    private long failedNanos;
    private String failure = "";
    private boolean closed;

    /** @param retryMs delay between a failed start and the next one */
    IndexStarter(Supplier<InstanceIndex> factory, long retryMs) {
        this.factory = factory;
        this.retryNanos = TimeUnit.MILLISECONDS.toNanos(retryMs);
    }

    /**
     * Returns the index, or null if it does not start within the wait time.
     *
     * @throws CatalogException if the start failed
     */
    @Nullable
    InstanceIndex get(long waitMs) {
        try {
            return attempt().get(waitMs, TimeUnit.MILLISECONDS);
        } catch (TimeoutException starting) {
            return null;
        } catch (ExecutionException failure) {
            throw new CatalogException("the index failed to start: " + failure.getCause()
                    + "; the next attempt is possible in " + TimeUnit.NANOSECONDS.toSeconds(retryNanos) + " s");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CatalogException("this agent is shutting down");
        }
    }

    private synchronized CompletableFuture<InstanceIndex> attempt() {
        if (closed) {
            throw new CatalogException("this agent is shutting down");
        }
        if (attempt == null || (state() == State.FAILED && System.nanoTime() - failedNanos >= retryNanos)) {
            CompletableFuture<InstanceIndex> started = new CompletableFuture<>();
            attempt = started;
            Thread thread = new Thread(() -> start(started), "catalog-start");
            thread.setDaemon(true);
            thread.start();
        }
        return attempt;
    }

    private void start(CompletableFuture<InstanceIndex> started) {
        long startNanos = System.nanoTime();
        try {
            InstanceIndex index = factory.get();
            log.info("catalog: index started in {} ms", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
            started.complete(index);
        } catch (RuntimeException | Error failure) {
            log.warn("catalog: cannot start the index, filtered queries fail: {}", failure.toString());
            log.debug("catalog: cannot start the index", failure);
            fail(started, failure);
        }
    }

    private synchronized void fail(CompletableFuture<InstanceIndex> started, Throwable cause) {
        failedNanos = System.nanoTime();
        failure = cause.toString();
        started.completeExceptionally(cause);
    }

    /** Returns the reason if the last start failed, otherwise null. Thread-safe. */
    synchronized @Nullable String failure() {
        return state() == State.FAILED ? failure : null;
    }

    /** Stops a failed index; the next query starts a new one. */
    void discard(InstanceIndex failed) {
        synchronized (this) {
            attempt = null;
        }
        failed.close();
    }

    /** Returns the state of the index. Thread-safe. */
    synchronized State state() {
        if (attempt == null) {
            return State.IDLE;
        }
        if (!attempt.isDone()) {
            return State.STARTING;
        }
        return attempt.isCompletedExceptionally() ? State.FAILED : State.RUNNING;
    }

    /** Returns the index if it is running, otherwise null. Thread-safe. */
    synchronized @Nullable InstanceIndex running() {
        return state() == State.RUNNING && attempt != null ? attempt.getNow(null) : null;
    }

    /** Stops the index asynchronously, even if it is still starting. */
    synchronized void close() {
        closed = true;
        if (attempt != null) {
            var unused =
                    attempt.thenAcceptAsync(InstanceIndex::close, stop -> new Thread(stop, "catalog-stop").start());
        }
    }
}
