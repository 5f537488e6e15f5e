package dev.rollcall.agent.testing.bench.compare;

import java.util.Locale;

/**
 * The target of a figure.
 *
 * @param limit of the ratio to etcd, or of Rollcall's own value
 * @param atLeast whether more is better
 * @param relative whether the limit is a ratio
 */
record Goal(Metric metric, double limit, boolean atLeast, boolean relative) {
    static Goal atLeast(Metric metric, double ratio) {
        return new Goal(metric, ratio, true, true);
    }

    static Goal atMost(Metric metric, double ratio) {
        return new Goal(metric, ratio, false, true);
    }

    /** A limit of Rollcall's value, whatever etcd's is. */
    static Goal absolute(Metric metric, double value) {
        return new Goal(metric, value, false, false);
    }

    boolean isReached(Figure figure) {
        double value = relative ? figure.rollcall() / figure.etcd() : figure.rollcall();
        return atLeast ? value >= limit : value <= limit;
    }

    /** Such as {@code ≥ 1.3×} or {@code ≤ 110 MB}. */
    String text() {
        String value = relative
                ? String.format(Locale.ROOT, "%.2f", limit).replaceAll("\\.?0+$", "") + "×"
                : String.format(Locale.ROOT, "%,.0f %s", limit, metric.unit);
        return (atLeast ? "≥ " : "≤ ") + value;
    }
}
