package dev.rollcall.agent.adapters.consul.txn;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of a transaction.
 *
 * @param failures empty if it has succeeded
 * @param results null if it has failed
 */
public record Outcome(List<Failure> failures, @Nullable Results results) {
    /** Why the operation at this position has failed. */
    public record Failure(int index, String text) {}
}
