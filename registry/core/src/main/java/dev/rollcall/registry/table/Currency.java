package dev.rollcall.registry.table;

import org.jspecify.annotations.Nullable;

/**
 * How current the content of a table is, at one time.
 *
 * @param isConfirmed whether a quorum has confirmed a list since the start
 * @param currentNanos when the content was last known to be current
 * @param failure the error of the last query to the store; null if it succeeded
 */
record Currency(
        boolean isConfirmed, long currentNanos, @Nullable Throwable failure) {
    /** The store is probed every 5 s, so at this age at least one probe has failed. */
    static final long OUTDATED_AFTER_MS = 10_000;

    long ageMs(long nowNanos) {
        return (nowNanos - currentNanos) / 1_000_000;
    }

    /** Whether the content may lack recent changes. */
    boolean isOutdated(long nowNanos) {
        return !isConfirmed || failure != null || ageMs(nowNanos) > OUTDATED_AFTER_MS;
    }
}
