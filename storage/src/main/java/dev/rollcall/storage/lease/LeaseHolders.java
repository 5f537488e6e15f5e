package dev.rollcall.storage.lease;

/**
 * Follows the holders of marked leases at the leader, and may delay the expiry of those leases. The defaults do nothing. Times are
 * those of {@link Lessor#nowMs}. Called on the apply thread.
 */
public interface LeaseHolders {
    default void elected() {}

    default void resigned() {}

    /** @param inherited whether this is the first renewal of a marked lease from an earlier term */
    default void renewed(long leaseId, long ttlMs, boolean inherited) {}

    default void ended(long leaseId) {}

    /** Returns the time before which a marked lease does not expire, although its TTL has passed. */
    default long earliestExpiryMs(long ttlMs) {
        return 0;
    }

    /**
     * Returns the time without a renewal after which a lease is {@link #overdue}.
     *
     * @param lastIntervalMs between its last two renewals; 0 if it is unknown
     */
    default long patienceMs(long ttlMs, long lastIntervalMs) {
        return 2 * ttlMs;
    }

    /** Notes that a marked lease is not renewed in time, and returns after how long to say so again. */
    default long overdue(long leaseId, long patienceMs) {
        return patienceMs;
    }
}
