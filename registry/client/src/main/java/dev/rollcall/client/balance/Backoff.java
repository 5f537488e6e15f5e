package dev.rollcall.client.balance;

import java.util.random.RandomGenerator;

/**
 * Exponential backoff with jitter. Delays double up to a maximum, and each is shortened by a random part of up to half,
 * so that agents that lost the same server do not reconnect at the same time. Not thread-safe.
 */
public final class Backoff {
    private final long initialMs;
    private final long maxMs;
    private final RandomGenerator random;
    private long nextMs;

    public Backoff(long initialMs, long maxMs, RandomGenerator random) {
        if (initialMs < 2 || maxMs < initialMs) {
            throw new IllegalArgumentException(
                    "backoff requires 2 <= initialMs <= maxMs, got " + initialMs + " and " + maxMs);
        }
        this.initialMs = initialMs;
        this.maxMs = maxMs;
        this.random = random;
        this.nextMs = initialMs;
    }

    /** Returns the delay before the next attempt, in milliseconds. */
    public long nextDelayMs() {
        long baseMs = nextMs;
        nextMs = Math.min(maxMs, baseMs * 2);
        return baseMs - random.nextLong(baseMs / 2);
    }

    /** Resets the delay after a successful attempt. */
    public void reset() {
        nextMs = initialMs;
    }
}
