package dev.rollcall.storage.lease;

import java.util.Map;
import java.util.TreeMap;

/**
 * Delays the expiry of the leases of instances after an outage, because thousands of agents cannot all return within their TTL.
 * They are awaited while most are missing, and then while late ones keep arriving. After a usual election, most renew in time,
 * and nothing is delayed. One for each term of a leader; times are ticks of the {@link Lessor}.
 */
final class ReturningAgents {

    /** Fewer agents return at once. */
    static final int MIN_LEASES = 200;

    /** Time that each lease adds to the limit of the whole wait, and each late one to the wait for the next. */
    private static final int TICKS_PER_LEASE = 10;

    private static final int MAX_TICKS = 300 * Lessor.TICKS_PER_SECOND;
    /** An agent that has missed its turn tries again within this time. */
    private static final int MAX_GAP_TICKS = 45 * Lessor.TICKS_PER_SECOND;

    /** Whether each lease was renewed. */
    private final Map<Long, Boolean> leases = new TreeMap<>();

    private final long electedAt;
    private int missing;
    private long nextLateUntil;

    ReturningAgents(long electedAt) {
        this.electedAt = electedAt;
    }

    /** Adds a lease of an earlier term that has instances. */
    void await(long leaseId) {
        leases.put(leaseId, false);
        missing++;
    }

    /** Holders renew after a third of the TTL, so that one after half of it is late. */
    void renewed(long leaseId, long ttlSeconds, long now) {
        if (missing > 0 && leases.replace(leaseId, false, true)) {
            missing--;
            if (now - electedAt > ttlSeconds * Lessor.TICKS_PER_SECOND / 2) {
                nextLateUntil = Math.min(now + MAX_GAP_TICKS, Math.max(nextLateUntil, now) + TICKS_PER_LEASE);
            }
        }
    }

    void ended(long leaseId) {
        missing -= leases.replace(leaseId, false, true) ? 1 : 0;
    }

    /** Forgets the leases when the wait is over, because the term can outlast them. */
    void tick(long now) {
        if (missing == 0 || now - electedAt >= Math.min(MAX_TICKS, (long) leases.size() * TICKS_PER_LEASE)) {
            leases.clear();
            missing = 0;
        }
    }

    /** Whether a lease must not expire yet. That includes renewed ones, because the members are still slow. */
    boolean holds(long leaseId, long now) {
        return leases.size() >= MIN_LEASES
                && (missing > leases.size() / 2 || (missing > 0 && now < nextLateUntil))
                && leases.containsKey(leaseId);
    }
}
