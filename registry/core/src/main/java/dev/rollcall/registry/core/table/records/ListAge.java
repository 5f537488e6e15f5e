package dev.rollcall.registry.core.table.records;

import org.jspecify.annotations.Nullable;

/** The facts from which the age and the {@link Freshness} of some lists follow. Thread-safe. */
public interface ListAge {
    /** Whether a quorum has confirmed the lists since the start. */
    boolean isConfirmed();

    /** Returns when the lists were last known to be current. */
    long currentNanos();

    /** Returns the error of the last query to the store; null if it succeeded. */
    @Nullable
    Throwable failure();

    default long ageMs(long nowNanos) {
        return (nowNanos - currentNanos()) / 1_000_000;
    }

    /** Returns any state but {@link Freshness#SAVED}, which only {@link TableScope} knows. */
    default Freshness freshness(long nowNanos) {
        if (!isConfirmed()) {
            return Freshness.STALE;
        }
        if (ageMs(nowNanos) > Freshness.OLD_AFTER_MS) {
            return Freshness.OLD;
        }
        return failure() == null ? Freshness.CURRENT : Freshness.INTERRUPTED;
    }

    /** The facts at one time. */
    record Fixed(
            boolean isConfirmed,
            long currentNanos,
            @Nullable Throwable failure) implements ListAge {}
}
