package dev.rollcall.storage.mvcc;

import java.util.concurrent.atomic.LongAdder;

/** Counters of key operations since the process started, with etcd's rules. Any thread. */
public final class OperationCounts {
    public final LongAdder ranges = new LongAdder();
    public final LongAdder puts = new LongAdder();
    /** Delete requests, whatever number of keys they deleted. */
    public final LongAdder deletes = new LongAdder();

    /** Requests with more than one operation. */
    public final LongAdder txns = new LongAdder();

    /** Total bytes of keys and values written by puts. */
    public final LongAdder putBytes = new LongAdder();

    /** Number of revisions deleted by compaction. */
    public final LongAdder compactedRevisions = new LongAdder();

    void put(int bytes) {
        puts.increment();
        putBytes.add(bytes);
    }

    /** Counts a request with this number of operations. Only requests with more than one count as transactions. */
    public void request(int operations) {
        if (operations > 1) {
            txns.increment();
        }
    }
}
