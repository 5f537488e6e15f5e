package dev.rollcall.storage.lease;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;

/** Lease counters since the process started. Any thread. */
public final class LeaseCounts {
    private final LongAdder granted = new LongAdder();
    private final LongAdder renewed = new LongAdder();
    private final LongAdder revoked = new LongAdder();
    private final LongAdder expired = new LongAdder();
    private volatile LongConsumer grants = ttl -> {};

    public void grant(long ttlSeconds) {
        granted.increment();
        grants.accept(ttlSeconds);
    }

    /** Sets a listener for the TTL, in seconds, of each granted lease. The listener must not block. */
    public void onGrant(LongConsumer listener) {
        grants = listener;
    }

    void renew() {
        renewed.increment();
    }

    public void revoke() {
        revoked.increment();
    }

    public void expire() {
        expired.increment();
    }

    public long granted() {
        return granted.sum();
    }

    /** Renewals processed by this member as leader. */
    public long renewed() {
        return renewed.sum();
    }

    /** Revoked leases, including expired ones. */
    public long revoked() {
        return revoked.sum();
    }

    public long expired() {
        return expired.sum();
    }
}
