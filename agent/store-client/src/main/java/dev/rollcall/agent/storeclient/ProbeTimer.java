package dev.rollcall.agent.storeclient;

import io.vertx.core.Context;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Runs a check when it may have something to do, so that an idle client hardly wakes. Thread-safe. */
final class ProbeTimer {
    /** Shortest time between two checks. */
    static final long INTERVAL_MS = 250;

    private final Context context;
    private final LongSupplier check;
    private volatile long dueNanos = System.nanoTime();
    private volatile long timer = -1;
    private volatile boolean closed;

    /** @param check returns the milliseconds until the next check */
    ProbeTimer(Context context, LongSupplier check) {
        this.context = context;
        this.check = check;
    }

    void start() {
        context.runOnContext(v -> schedule(INTERVAL_MS));
    }

    /** Makes a check happen after this time, or at most an interval later. */
    void checkWithin(long delayMs) {
        long wantedNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMs);
        if (dueNanos - wantedNanos > TimeUnit.MILLISECONDS.toNanos(INTERVAL_MS)) {
            dueNanos = wantedNanos;
            context.runOnContext(v -> schedule(delayMs));
        }
    }

    void close() {
        closed = true;
        context.owner().cancelTimer(timer);
    }

    private void schedule(long delayMs) {
        context.owner().cancelTimer(timer);
        if (!closed) {
            dueNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMs);
            timer = context.owner().setTimer(delayMs, id -> run());
        }
    }

    private void run() {
        // A call that begins during the check must not rely on it.
        dueNanos = System.nanoTime() + TimeUnit.DAYS.toNanos(1);
        if (!closed) {
            schedule(Math.max(INTERVAL_MS, check.getAsLong()));
        }
    }
}
