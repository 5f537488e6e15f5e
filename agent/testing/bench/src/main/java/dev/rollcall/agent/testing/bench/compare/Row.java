package dev.rollcall.agent.testing.bench.compare;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One row of the comparison: what is measured, and the values of its rounds on both products. */
final class Row {
    /** Members of each cluster. */
    final int nodes;

    final String what;

    /** Whether it belongs to the table of loads. */
    final boolean isLoad;

    private final int rounds;
    private final List<Goal> goals;
    private final Map<Metric, List<Double>> rollcall = new EnumMap<>(Metric.class);
    private final Map<Metric, List<Double>> etcd = new EnumMap<>(Metric.class);
    private final List<String> remarks = new ArrayList<>();
    private final List<String> errors = new ArrayList<>();
    private @Nullable String failure;

    /** @param rounds intended; with fewer, the row shows the failure */
    Row(int nodes, String what, boolean isLoad, int rounds, List<Goal> goals) {
        this.nodes = nodes;
        this.what = what;
        this.isLoad = isLoad;
        this.rounds = rounds;
        this.goals = goals;
    }

    void add(Product product, Metric metric, double value) {
        Map<Metric, List<Double>> samples = product.isRollcall() ? rollcall : etcd;
        samples.computeIfAbsent(metric, key -> new ArrayList<>()).add(value);
    }

    void addRemark(String remark) {
        remarks.add(remark);
    }

    void addError(String error) {
        errors.add(error);
    }

    /** What is needed to read the figures. */
    List<String> remarks() {
        return List.copyOf(remarks);
    }

    /** The errors that occurred in the rounds. */
    List<String> errors() {
        return List.copyOf(errors);
    }

    /** Ends the row with the figures of the rounds so far. Has no effect if it is complete, or has failed before. */
    void fail(String reason) {
        // These rounds are complete on both products.
        int complete = Math.min(rounds(rollcall), rounds(etcd));
        if (failure == null && complete < rounds) {
            failure = "failed" + (complete == 0 ? "" : " after " + complete + " of " + rounds) + ": " + reason;
        }
    }

    private static int rounds(Map<Metric, List<Double>> samples) {
        return samples.values().stream().mapToInt(List::size).max().orElse(0);
    }

    /** Why the benchmark failed; null if it did not. */
    @Nullable
    String failure() {
        return failure;
    }

    /** Whether it was measured to the end and without errors. */
    boolean isSound() {
        return failure == null && errors.isEmpty();
    }

    /** The medians of the metrics that have values. */
    List<Figure> figures() {
        return Stream.of(Metric.values()).filter(this::has).map(this::figure).toList();
    }

    private boolean has(Metric metric) {
        return rollcall.containsKey(metric) || etcd.containsKey(metric);
    }

    private Figure figure(Metric metric) {
        double ours = Figure.median(rollcall.getOrDefault(metric, List.of()));
        return new Figure(metric, ours, Figure.median(etcd.getOrDefault(metric, List.of())));
    }

    /** The formatted figure of a metric, or a dash. */
    String cell(Metric metric) {
        return has(metric) ? figure(metric).text() : "-";
    }

    /** The goals of some figures, each with its outcome; the failure if the benchmark failed. */
    String outcomes(List<Figure> of) {
        if (failure != null) {
            return failure;
        }
        List<String> outcomes = new ArrayList<>();
        for (Goal goal : goals) {
            for (Figure figure : of) {
                if (figure.metric() == goal.metric()) {
                    String title = of.size() > 1 ? goal.metric().title + " " : "";
                    outcomes.add(title + goal.text() + (goal.isReached(figure) ? " reached" : " short"));
                }
            }
        }
        return outcomes.isEmpty() ? "-" : String.join(", ", outcomes);
    }
}
