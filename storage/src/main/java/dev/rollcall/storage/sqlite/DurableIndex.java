package dev.rollcall.storage.sqlite;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.LogWrite;
import java.util.List;

/**
 * Index up to which the log on disk is durable in its final form.
 *
 * <p>A write that replaces entries lowers the index when it is submitted, not when it is durable. Until then the disk
 * still has the old entries, while the new ones may already be committed by other members and applied here. A state
 * file that relied on the old index could contain entries that the log does not.
 */
final class DurableIndex {
    private static final long NONE = Long.MAX_VALUE;

    private volatile long value;
    private long submittedIndex;
    private long truncationFloor = NONE;
    private long truncationSeq;

    DurableIndex(long lastIndex) {
        value = lastIndex;
        submittedIndex = lastIndex;
    }

    long get() {
        return value;
    }

    /** Registers a write that will become durable after all earlier ones. */
    synchronized void submitted(LogWrite write) {
        List<Entry> entries = write.entries();
        if (write.snapshot() != null) {
            // Entries replaced by the snapshot are either included in it or were never committed, so they are not in
            // the state file.
            submittedIndex = write.snapshot().index();
        }
        if (entries.isEmpty()) {
            return;
        }
        long before = entries.get(0).index() - 1;
        if (before < submittedIndex) {
            truncationFloor = Math.min(truncationFloor, before);
            truncationSeq = write.seq();
            value = Math.min(value, before);
        }
        submittedIndex = entries.get(entries.size() - 1).index();
    }

    /** Records that every write up to {@code seq} is durable and that the log on disk ends at {@code lastIndex}. */
    synchronized void durable(long seq, long lastIndex) {
        if (seq >= truncationSeq) {
            truncationFloor = NONE;
        }
        value = Math.min(lastIndex, truncationFloor);
    }
}
