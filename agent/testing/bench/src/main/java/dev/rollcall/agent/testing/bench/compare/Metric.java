package dev.rollcall.agent.testing.bench.compare;

import java.util.Locale;

/** What a figure measures. */
enum Metric {
    THROUGHPUT("throughput", "per s", 0),
    P50("p50", "p50 ms", 2),
    P99("p99", "p99 ms", 2),
    P999("p99.9", "p99.9 ms", 2),
    CPU("CPU", "CPU us per op", 1),
    MEMORY("memory", "MB", 0),
    COUNT("count", "times", 0),
    TIME_MS("time", "ms", 1);

    /** Name in a list of goals. */
    final String title;

    /** Heading of the column. */
    final String unit;

    private final int decimals;

    Metric(String title, String unit, int decimals) {
        this.title = title;
        this.unit = unit;
        this.decimals = decimals;
    }

    /** Formats a value; NaN is a dash. */
    String format(double value) {
        String format = "%,." + (value >= 1_000 ? 0 : decimals) + "f";
        return Double.isNaN(value) ? "-" : String.format(Locale.ROOT, format, value);
    }
}
