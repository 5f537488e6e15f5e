package dev.rollcall.storage.lease;

import dev.rollcall.storage.row.LeaseRow;
import org.jspecify.annotations.Nullable;

/** A lease with its keys and its timer. It is one object, because their number decides the pause of a collection. */
final class Lease {
    final long id;
    final long ttlSeconds;
    final long grantIndex;

    /** Written by the {@link LeaseTable}. */
    volatile LeaseKeys keys = LeaseKeys.NONE;

    /** See {@link LeaseTable#digest}. */
    volatile long digest;

    int keyCount;
    int marks;

    @Nullable
    String owner;

    /** The leadership of the {@link Lessor} in which the timer began. The following fields are meaningless in any other. */
    int leadership;

    /** In ticks. Any thread may read it. */
    volatile long deadline;

    /** Tick by which the queue of timers is ordered; never after the deadline. */
    long queuedAt;

    /** Ticks between its last two renewals. */
    int renewalTicks;

    boolean expiring;

    /** Whether the lease is of an earlier term, and has not been renewed in this one. */
    boolean inherited;

    Lease(LeaseRow row) {
        id = row.id();
        ttlSeconds = row.ttlSeconds();
        grantIndex = row.grantIndex();
    }

    LeaseRow row() {
        return new LeaseRow(id, ttlSeconds, grantIndex);
    }
}
