package dev.rollcall.storage.lease;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;

/** Lease counters since the process started. Any thread. */
public final class LeaseCounts {
    public final LongAdder granted = new LongAdder();
    public final LongAdder expired = new LongAdder();
    /** Renewals processed by this member as leader. */
    public final LongAdder renewed = new LongAdder();

    /** Revoked leases, including expired ones. */
    public final LongAdder revoked = new LongAdder();

    private volatile LongConsumer grants = ttl -> {};

    public void grant(long ttlSeconds) {
        granted.increment();
        grants.accept(ttlSeconds);
    }

    /** Sets a listener for the TTL, in seconds, of each granted lease. The listener must not block. */
    public void onGrant(LongConsumer listener) {
        grants = listener;
    }
}
