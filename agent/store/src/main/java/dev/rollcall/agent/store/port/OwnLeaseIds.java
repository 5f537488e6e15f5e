package dev.rollcall.agent.store.port;

/**
 * The ids of the leases that the agent of a member requests for itself. No other member has a connection to their holder, so their upper
 * bits name that member. Another lease in the same range only causes needless probes.
 */
public final class OwnLeaseIds {
    private static final int RANDOM_BITS = 40;

    private OwnLeaseIds() {}

    /** Returns the lowest id of a member. */
    public static long first(long memberId) {
        return (memberId << RANDOM_BITS) & Long.MAX_VALUE;
    }

    /** Returns the highest id of a member. */
    public static long last(long memberId) {
        return of(memberId, -1);
    }

    /** Returns an id of a member, with the lower bits of a random number. */
    public static long of(long memberId, long random) {
        return first(memberId) | (random & ((1L << RANDOM_BITS) - 1));
    }
}
