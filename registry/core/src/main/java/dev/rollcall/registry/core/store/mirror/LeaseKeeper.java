package dev.rollcall.registry.core.store.mirror;

import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Renews one lease every third of its TTL, and more often after a failure, until it is closed or the store has ended the
 * lease. Confined to its loop, except for {@link #close}.
 */
public final class LeaseKeeper {
    /** A busy member responds to renewals at this interval. Those that return in step with it wake it only once. */
    private static final long STEP_MS = 50;

    private final EventLoop loop;
    private final Supplier<Future<Long>> renewal;
    private final Runnable onLost;
    private final long intervalMs;
    private long deadlineNanos;
    private volatile long timer = -1;
    private volatile boolean closed;

    /**
     * Creates a keeper; it does nothing before {@link #start}.
     *
     * @param ttlSeconds the granted TTL
     * @param renewal renews the lease and returns its TTL in seconds, 0 if it no longer exists
     * @param onLost runs on the loop when the lease no longer exists
     */
    public LeaseKeeper(EventLoop loop, long ttlSeconds, Supplier<Future<Long>> renewal, Runnable onLost) {
        this.loop = loop;
        this.renewal = renewal;
        this.onLost = onLost;
        this.intervalMs = Math.max(1, TimeUnit.SECONDS.toMillis(ttlSeconds) / 3);
        this.deadlineNanos = loop.nanoTime() + TimeUnit.SECONDS.toNanos(ttlSeconds);
    }

    /** Starts to renew a lease that was just granted or renewed. */
    public void start() {
        schedule(intervalMs);
    }

    /** Starts with a renewal, for a lease of unknown age. */
    public void renewNow() {
        if (closed) {
            return;
        }
        long askedNanos = loop.nanoTime();
        loop.withTimeout(Math.min(EventLoop.CALL_TIMEOUT_MS, intervalMs), renewal.get())
                .onComplete(
                        ttlSeconds -> {
                            if (ttlSeconds > 0) {
                                deadlineNanos = askedNanos + TimeUnit.SECONDS.toNanos(ttlSeconds);
                                schedule(intervalMs);
                            } else if (!closed) {
                                closed = true;
                                onLost.run();
                            }
                        },
                        cause -> schedule(intervalMs / 4));
    }

    /** Returns the time until the lease expires without another renewal. */
    public long remainingSeconds() {
        return Math.max(0, TimeUnit.NANOSECONDS.toSeconds(deadlineNanos - loop.nanoTime()));
    }

    /** Ends the renewals, but not the lease. Thread-safe. */
    public void close() {
        closed = true;
        loop.cancel(timer);
    }

    private void schedule(long delayMs) {
        if (!closed) {
            // Jitter, so that agents that started together do not renew at the same time.
            long ms = delayMs - loop.random().nextLong(delayMs / 8 + 1);
            timer = loop.after(Math.max(1, ms < 20 * STEP_MS ? ms : ms - ms % STEP_MS), this::renewNow);
        }
    }
}
