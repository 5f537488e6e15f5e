package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.model.Status;

/**
 * Derives the status of a check from its probe results. Immutable; each state is a function of the previous state and an
 * outcome.
 *
 * <p>A check in status {@code starting} becomes healthy with the first pass; failures do not change it. From {@code
 * critical} it takes {@code rise} consecutive passes to become healthy, from {@code passing} and {@code warning} {@code
 * fall} consecutive failures to become critical. A refused connection counts as {@code fall} failures. An inconclusive
 * probe changes neither the status nor the count.
 *
 * @param consecutive consecutive passes while critical, otherwise consecutive failures
 */
record CheckState(Status status, int consecutive, int rise, int fall) {
    /** Returns the state before the first probe. */
    public static CheckState initial(int rise, int fall) {
        return new CheckState(Status.STARTING, 0, rise, fall);
    }

    /** Returns the state after one more probe. */
    public CheckState after(Outcome outcome) {
        if (outcome == Outcome.INCONCLUSIVE) {
            return this;
        }
        boolean passed = outcome.isHealthy();
        Status healthy = outcome == Outcome.WARN ? Status.WARNING : Status.PASSING;
        return switch (status) {
            case STARTING -> passed ? with(healthy, 0) : this;
            case CRITICAL -> {
                int passes = passed ? consecutive + 1 : 0;
                yield passed && passes >= rise ? with(healthy, 0) : with(Status.CRITICAL, passes);
            }
            case PASSING, WARNING -> {
                if (passed) {
                    yield with(healthy, 0);
                }
                int failures = outcome == Outcome.REFUSED ? fall : consecutive + 1;
                yield failures >= fall ? with(Status.CRITICAL, 0) : with(status, failures);
            }
            case DRAINING, SUSPECT -> throw new IllegalStateException("a check cannot have status " + status.text());
        };
    }

    /** Returns the state with a status that does not result from probes. */
    public CheckState with(Status newStatus) {
        return with(newStatus, 0);
    }

    /** Returns the state with other thresholds. */
    public CheckState withThresholds(int newRise, int newFall) {
        return new CheckState(status, consecutive, newRise, newFall);
    }

    private CheckState with(Status newStatus, int newConsecutive) {
        return new CheckState(newStatus, newConsecutive, rise, fall);
    }
}
