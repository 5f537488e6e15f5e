package dev.rollcall.registry.table;

import org.jspecify.annotations.Nullable;

/** How current the content of a table is. Thread-safe. */
interface Currency {
    /** The store is probed every 5 s, so at this age at least one probe has failed. */
    long OUTDATED_AFTER_MS = 10_000;

    /** Whether a quorum has confirmed a list since the start. */
    boolean isConfirmed();

    /** Returns when the content was last known to be current. */
    long currentNanos();

    /** Returns the error of the last query to the store; null if it succeeded. */
    @Nullable
    Throwable failure();

    default long ageMs(long nowNanos) {
        return (nowNanos - currentNanos()) / 1_000_000;
    }

    /** Whether the content may lack recent changes. */
    default boolean isOutdated(long nowNanos) {
        return !isConfirmed() || failure() != null || ageMs(nowNanos) > OUTDATED_AFTER_MS;
    }

    /** The state at one time. */
    record Fixed(
            boolean isConfirmed,
            long currentNanos,
            @Nullable Throwable failure) implements Currency {}
}
