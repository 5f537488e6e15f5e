package dev.rollcall.storage.lease;

/**
 * Delays the expiry of the leases of instances after an outage, because thousands of agents cannot all return within their TTL.
 * They are awaited while most are missing, and then while late ones keep arriving. After a usual election, most renew in time,
 * and nothing is delayed.
 *
 * <p>Busy voters may elect another leader when only a few agents are still missing. Its renewals look like those after a usual
 * election. So a leader that has recently seen an outage leaves the missing agents time for another turn, from its election and
 * from each late arrival.
 *
 * <p>One for each term of a leader; times are ticks of the {@link Lessor}.
 */
final class ReturningAgents {

    /** Fewer agents return at once. */
    static final int MIN_LEASES = 200;

    /** Time that each lease adds to the limit of the whole wait, and each late one to the wait for the next. */
    private static final int TICKS_PER_LEASE = 10;

    private static final int MAX_TICKS = 300 * Lessor.TICKS_PER_SECOND;
    /** An agent that has missed its turn tries again within this time. */
    private static final int MAX_GAP_TICKS = 45 * Lessor.TICKS_PER_SECOND;

    /** Time that each lease adds to that gap: slightly more than it adds to the spread of the agents' turns. */
    private static final int GAP_TICKS_PER_LEASE = 1;

    private final long electedAt;
    private final long outageAt;
    private int awaited;
    private int missing;
    private long nextLateUntil;
    private long lastLateAt;

    ReturningAgents(long electedAt, long outageAt) {
        this.electedAt = electedAt;
        this.outageAt = outageAt;
        this.lastLateAt = electedAt;
    }

    /** Adds a lease of an earlier term, which is awaited if it has instances. */
    void add(Lease lease) {
        lease.awaited = lease.instanceCount > 0;
        lease.missing = lease.awaited;
        if (lease.awaited) {
            awaited++;
            missing++;
        }
    }

    /** Holders renew after a third of the TTL, so that one after half of it is late. */
    void renewed(Lease lease, long now) {
        if (lease.missing) {
            ended(lease);
            if (now - electedAt > lease.ttlSeconds * Lessor.TICKS_PER_SECOND / 2) {
                lastLateAt = now;
                nextLateUntil = Math.min(now + MAX_GAP_TICKS, Math.max(nextLateUntil, now) + TICKS_PER_LEASE);
            }
        }
    }

    void ended(Lease lease) {
        missing -= lease.missing ? 1 : 0;
        lease.missing = false;
    }

    /** Whether a lease must not expire yet. That includes renewed ones, because the members are still slow. */
    boolean holds(Lease lease, long now) {
        return lease.awaited
                && awaited >= MIN_LEASES
                && now - electedAt < limit()
                && (missing > awaited / 2 || (missing > 0 && (now < nextLateUntil || awaitsNextTurn(now))));
    }

    private boolean awaitsNextTurn(long now) {
        return electedAt - outageAt < limit()
                && now - lastLateAt < Math.min(MAX_GAP_TICKS, (long) awaited * GAP_TICKS_PER_LEASE);
    }

    private long limit() {
        return Math.min(MAX_TICKS, (long) awaited * TICKS_PER_LEASE);
    }
}
