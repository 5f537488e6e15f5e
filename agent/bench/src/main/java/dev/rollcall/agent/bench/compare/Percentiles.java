package dev.rollcall.agent.bench.compare;

import java.util.Arrays;

/** The median and the 99th percentile of some measurements. */
record Percentiles(double p50, double p99) {
    static Percentiles of(double[] values) {
        double[] sorted = Arrays.stream(values).sorted().toArray();
        return new Percentiles(sorted[sorted.length / 2], sorted[(int) Math.ceil(sorted.length * 0.99) - 1]);
    }
}
