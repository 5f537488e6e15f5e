package dev.rollcall.agent.bench.compare;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The values of one row, measured in several rounds on both products. */
final class Samples {
    private final Map<Metric, List<Double>> rollcall = new EnumMap<>(Metric.class);
    private final Map<Metric, List<Double>> etcd = new EnumMap<>(Metric.class);
    private final List<String> remarks = new ArrayList<>();
    private final List<String> errors = new ArrayList<>();

    void add(Product product, Metric metric, double value) {
        (product.isRollcall() ? rollcall : etcd)
                .computeIfAbsent(metric, key -> new ArrayList<>())
                .add(value);
    }

    void error(String error) {
        errors.add(error);
    }

    private static int rounds(Map<Metric, List<Double>> samples) {
        return samples.values().stream().mapToInt(List::size).max().orElse(0);
    }

    Samples remark(String remark) {
        remarks.add(remark);
        return this;
    }

    /**
     * Summarizes the samples.
     *
     * @param rounds intended; with fewer, the row shows the failure
     * @param failure why the benchmark failed; null if it did not
     */
    Row row(int nodes, String what, List<Goal> goals, int rounds, @Nullable String failure) {
        return row(nodes, what, false, goals, rounds, failure);
    }

    /** As {@link #row}, for the table of loads. */
    Row loadRow(int nodes, String what, List<Goal> goals, int rounds, @Nullable String failure) {
        return row(nodes, what, true, goals, rounds, failure);
    }

    private Row row(int nodes, String what, boolean isLoad, List<Goal> goals, int rounds, @Nullable String failure) {
        List<Figure> figures = new ArrayList<>();
        for (Metric metric : Metric.values()) {
            if (rollcall.containsKey(metric) || etcd.containsKey(metric)) {
                figures.add(new Figure(
                        metric,
                        Figure.median(rollcall.getOrDefault(metric, List.of())),
                        Figure.median(etcd.getOrDefault(metric, List.of()))));
            }
        }
        // These rounds are complete on both products.
        int complete = Math.min(rounds(rollcall), rounds(etcd));
        String failed = failure == null || complete >= rounds
                ? null
                : "failed" + (complete == 0 ? "" : " after " + complete + " of " + rounds) + ": " + failure;
        return new Row(nodes, what, isLoad, figures, goals, List.copyOf(remarks), List.copyOf(errors), failed);
    }
}
