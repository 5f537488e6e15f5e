package dev.rollcall.agent.testing.bench.compare;

import java.util.List;
import java.util.Locale;

/**
 * One metric of both products.
 *
 * @param rollcall median of the rounds; NaN if there is none
 * @param etcd likewise
 */
record Figure(Metric metric, double rollcall, double etcd) {
    /** The middle value, or the mean of the middle two; NaN if there are no values. */
    static double median(List<Double> values) {
        if (values.isEmpty()) {
            return Double.NaN;
        }
        List<Double> sorted = values.stream().sorted().toList();
        int middle = sorted.size() / 2;
        return sorted.size() % 2 == 1 ? sorted.get(middle) : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
    }

    /** Rollcall's value divided by etcd's, such as {@code 1.30×}. */
    String ratio() {
        double ratio = rollcall / etcd;
        return Double.isFinite(ratio) ? String.format(Locale.ROOT, "%.2f×", ratio) : "-";
    }

    /** Both values and their ratio. */
    String text() {
        return metric.format(rollcall) + " : " + metric.format(etcd) + " · " + ratio();
    }
}
