package dev.rollcall.agent.bench.compare;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One row of the comparison.
 *
 * @param nodes members of each cluster
 * @param what was measured
 * @param isLoad whether it belongs to the table of loads
 * @param remarks needed to read the figures
 * @param errors that occurred in the rounds
 * @param failure why the benchmark failed; the figures are those of the rounds before. Null if it did not fail
 */
public record Row(
        int nodes,
        String what,
        boolean isLoad,
        List<Figure> figures,
        List<Goal> goals,
        List<String> remarks,
        List<String> errors,
        @Nullable String failure) {
    /** Whether it was measured to the end and without errors. */
    public boolean isSound() {
        return failure == null && errors.isEmpty();
    }

    /** The formatted figure of a metric, or a dash. */
    String cell(Metric metric) {
        return figures.stream()
                .filter(figure -> figure.metric() == metric)
                .map(Figure::text)
                .findFirst()
                .orElse("-");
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
                    outcomes.add((of.size() > 1 ? goal.metric().title() + " " : "")
                            + goal.text()
                            + (goal.isReached(figure) ? " reached" : " short"));
                }
            }
        }
        return outcomes.isEmpty() ? "-" : String.join(", ", outcomes);
    }
}
