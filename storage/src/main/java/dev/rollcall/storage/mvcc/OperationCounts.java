package dev.rollcall.storage.mvcc;

import java.util.concurrent.atomic.LongAdder;

/** Counters of key operations since the process started, with etcd's rules. Any thread. */
public final class OperationCounts {
    private final LongAdder ranges = new LongAdder();
    private final LongAdder puts = new LongAdder();
    private final LongAdder deletes = new LongAdder();
    private final LongAdder txns = new LongAdder();
    private final LongAdder putBytes = new LongAdder();
    private final LongAdder compacted = new LongAdder();

    void range() {
        ranges.increment();
    }

    void put(int bytes) {
        puts.increment();
        putBytes.add(bytes);
    }

    /** Counts a delete request, whatever number of keys it deleted. */
    public void delete() {
        deletes.increment();
    }

    /** Counts a request with this number of operations. Only requests with more than one count as transactions. */
    public void request(int operations) {
        if (operations > 1) {
            txns.increment();
        }
    }

    void compacted() {
        compacted.increment();
    }

    public long ranges() {
        return ranges.sum();
    }

    public long puts() {
        return puts.sum();
    }

    public long deletes() {
        return deletes.sum();
    }

    /** Requests with more than one operation. */
    public long txns() {
        return txns.sum();
    }

    /** Total bytes of keys and values written by puts. */
    public long putBytes() {
        return putBytes.sum();
    }

    /** Number of revisions deleted by compaction. */
    public long compactedRevisions() {
        return compacted.sum();
    }
}
