package dev.rollcall.registry.platform.metrics;

import java.util.Arrays;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAdder;

/** A histogram with fixed buckets, usually of durations. Thread-safe. */
public final class Histogram {
    private static final double NANOS_PER_SECOND = 1e9;

    private final double[] bounds;
    private final LongAdder[] buckets;
    private final DoubleAdder sum = new DoubleAdder();

    /** @param bounds upper bounds in ascending order, without infinity */
    Histogram(double[] bounds) {
        this.bounds = bounds.clone();
        this.buckets = new LongAdder[bounds.length + 1];
        Arrays.setAll(buckets, i -> new LongAdder());
    }

    /**
     * Returns bounds that double from the first one. etcd uses them for disks and peers, so its dashboards work with
     * these histograms.
     */
    public static double[] doubling(double first, int count) {
        double[] bounds = new double[count];
        Arrays.setAll(bounds, i -> Math.scalb(first, i));
        return bounds;
    }

    /** Records a duration. */
    public void recordNanos(long nanos) {
        record(nanos / NANOS_PER_SECOND);
    }

    /** Records a value in the unit of the bounds. */
    public void record(double value) {
        int bucket = 0;
        while (bucket < bounds.length && value > bounds[bucket]) {
            bucket++;
        }
        buckets[bucket].increment();
        sum.add(value);
    }

    /** Writes the cumulative count for each bound, the sum and the total count. */
    void write(StringBuilder page, String name, String labels) {
        long total = 0;
        for (int i = 0; i < buckets.length; i++) {
            total += buckets[i].sum();
            String le = "le=\"" + (i < bounds.length ? Metrics.number(bounds[i]) : "+Inf") + "\"";
            Metrics.line(page, name + "_bucket", labels.isEmpty() ? le : labels + "," + le, (double) total);
        }
        Metrics.line(page, name + "_sum", labels, sum.sum());
        Metrics.line(page, name + "_count", labels, (double) total);
    }
}
