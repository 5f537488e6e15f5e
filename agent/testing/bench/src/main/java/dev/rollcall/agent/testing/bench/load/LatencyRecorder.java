package dev.rollcall.agent.testing.bench.load;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** Latencies and errors of the operations on one event loop. */
final class LatencyRecorder {
    private static final int DIGITS = 3;
    private static final long MAX_NANOS = TimeUnit.HOURS.toNanos(1);
    private static final int MAX_ERRORS = 20;

    private final Histogram latencies = new Histogram(MAX_NANOS, DIGITS);
    private final Map<String, Long> errors = new HashMap<>();
    private long lastNanos = Long.MIN_VALUE;

    /** Records the end of an operation; {@code error} is null if it succeeded. */
    void record(long startNanos, long endNanos, @Nullable String error) {
        lastNanos = endNanos;
        if (error == null) {
            latencies.recordValue(Math.max(1, Math.min(endNanos - startNanos, MAX_NANOS)));
        } else {
            boolean listed = errors.containsKey(error) || errors.size() < MAX_ERRORS;
            errors.merge(listed ? error : "other errors", 1L, Long::sum);
        }
    }

    /** Latencies of the successful operations, in nanoseconds. */
    Histogram latencies() {
        return latencies;
    }

    /** Number of operations that failed with each error. */
    Map<String, Long> errors() {
        return errors;
    }

    /** When the last operation ended. */
    long lastNanos() {
        return lastNanos;
    }
}
