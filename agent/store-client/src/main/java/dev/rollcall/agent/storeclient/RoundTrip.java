package dev.rollcall.agent.storeclient;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The duration of the last request to an endpoint that needed no quorum: a probe, or the check of a new connection. It shows how
 * long requests queue there. Thread-safe.
 */
final class RoundTrip {
    /** An endpoint that is still slow after this time is probed again. */
    static final long VALID_MS = 15_000;

    private static final long MAX_PATIENCE_MS = 4_000;

    private final LongSupplier nanoTime;
    private long firstPatienceMs;
    private long durationMs;
    private long endedNanos;

    /** @param firstPatienceMs applies until a request has ended */
    RoundTrip(LongSupplier nanoTime, long firstPatienceMs) {
        this.firstPatienceMs = firstPatienceMs;
        this.nanoTime = nanoTime;
    }

    synchronized void ended(long askedNanos) {
        firstPatienceMs = 0;
        endedNanos = nanoTime.getAsLong();
        durationMs = TimeUnit.NANOSECONDS.toMillis(endedNanos - askedNanos);
    }

    /** Returns how much longer the silence of the endpoint is borne. Probes, hedges and new connections would make it slower still. */
    synchronized long patienceMs() {
        return Math.min(MAX_PATIENCE_MS, firstPatienceMs + 3 * recentMs());
    }

    /** Returns 0 if there was no such request recently. */
    synchronized long recentMs() {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - endedNanos) < VALID_MS ? durationMs : 0;
    }
}
