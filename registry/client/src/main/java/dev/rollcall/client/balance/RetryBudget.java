package dev.rollcall.client.balance;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Limits the repetitions of sent requests to a fifth of the recent requests of a service, plus a reserve for services with few
 * requests. Recent are the current period and the one before it. Thread-safe; a request takes a lock only to begin a period.
 */
final class RetryBudget {
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int REQUESTS_PER_REPETITION = 5;
    private static final int RESERVE = 10;

    private final LongAdder requests = new LongAdder();
    private final LongAdder refusals = new LongAdder();

    /** The number of the current period. */
    private volatile long period;

    private long repetitions;
    private long earlierRequests;
    private long earlierRepetitions;

    /** Counts the first attempt of a request. */
    void requested(long nowNanos) {
        if (Math.floorDiv(nowNanos, PERIOD_NANOS) != period) {
            advance(nowNanos);
        }
        requests.increment();
    }

    /** Returns whether a request may be repeated, and counts either outcome. */
    synchronized boolean tryRepeat(long nowNanos) {
        advance(nowNanos);
        if (earlierRepetitions + repetitions
                >= RESERVE + (earlierRequests + requests.sum()) / REQUESTS_PER_REPETITION) {
            refusals.increment();
            return false;
        }
        repetitions++;
        return true;
    }

    long refusals() {
        return refusals.sum();
    }

    private synchronized void advance(long nowNanos) {
        long passed = Math.floorDiv(nowNanos, PERIOD_NANOS) - period;
        // A thread can arrive with a time from just before the current period.
        if (passed != 0 && passed != -1) {
            long counted = requests.sumThenReset();
            earlierRequests = passed == 1 ? counted : 0;
            earlierRepetitions = passed == 1 ? repetitions : 0;
            repetitions = 0;
            period += passed;
        }
    }
}
