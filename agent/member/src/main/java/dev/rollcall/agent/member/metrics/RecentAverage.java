package dev.rollcall.agent.member.metrics;

/**
 * Exponentially weighted moving average of durations, with a decay of 0.9 per sample. Threads must not record
 * concurrently.
 */
final class RecentAverage {
    private static final double WEIGHT = 0.1;
    private static final double NANOS_PER_SECOND = 1e9;

    private volatile double seconds;

    /** Records a duration. */
    void recordNanos(long nanos) {
        double before = seconds;
        seconds = before + WEIGHT * (nanos / NANOS_PER_SECOND - before);
    }

    double seconds() {
        return seconds;
    }
}
