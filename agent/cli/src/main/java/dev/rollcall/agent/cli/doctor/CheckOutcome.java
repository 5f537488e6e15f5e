package dev.rollcall.agent.cli.doctor;

import java.util.List;
import java.util.Set;

/**
 * The result of a check.
 *
 * @param name one word
 * @param summary what is well, or why the check was skipped; empty if there are findings
 * @param skipped whether there was not enough information
 * @param findings what needs action
 * @param advisory whether the findings are only warnings, although others of this check are problems
 */
public record CheckOutcome(String name, String summary, boolean skipped, List<Finding> findings, boolean advisory) {
    private static final Set<String> TRANSIENT = Set.of("agents", "leader", "data");

    /**
     * A problem.
     *
     * @param problem what is wrong, in one line
     * @param action what the operator can do, in one line
     */
    public record Finding(String problem, String action) {}

    /** Whether the findings of this check are problems, and not only warnings. */
    public boolean isDecisive() {
        return !advisory;
    }

    /** Whether there is a problem that can pass by itself within seconds, such as an election. */
    public boolean mayBeTransient() {
        return !findings.isEmpty() && TRANSIENT.contains(name);
    }

    /** @param summary for a check without findings */
    static CheckOutcome of(String name, String summary, List<Finding> findings) {
        return new CheckOutcome(name, findings.isEmpty() ? summary : "", false, List.copyOf(findings), false);
    }

    static CheckOutcome warning(String name, Finding finding) {
        return warnings(name, List.of(finding));
    }

    static CheckOutcome warnings(String name, List<Finding> findings) {
        return new CheckOutcome(name, "", false, List.copyOf(findings), true);
    }

    static CheckOutcome skipped(String name, String reason) {
        return new CheckOutcome(name, reason, true, List.of(), false);
    }
}
