package dev.rollcall.agent.testing.bench.compare;

import java.util.Arrays;

/** The median and the 99th percentile of some durations, in milliseconds. */
record Percentiles(double p50, double p99) {
    interface Measurement<E extends Exception> {
        long nanos() throws E, InterruptedException;
    }

    /** Repeats a measurement. */
    static <E extends Exception> Percentiles of(int count, Measurement<E> measurement) throws E, InterruptedException {
        double[] ms = new double[count];
        for (int i = 0; i < count; i++) {
            ms[i] = measurement.nanos() / 1e6;
        }
        Arrays.sort(ms);
        return new Percentiles(ms[count / 2], ms[(int) Math.ceil(count * 0.99) - 1]);
    }
}
