package dev.rollcall.raft.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Atomic write to the log. {@code RaftDriver.persisted(seq)} may be called only after all of it is durable.
 *
 * @param seq number of the write; 1 for the first, then consecutive. Writes are reported as durable in this order
 * @param hardState new hard state, null if unchanged
 * @param snapshot null, or a snapshot that passed {@code SnapshotStore.verify}. The log then deletes all its entries
 *     and starts after {@code (snapshot.index, snapshot.term)}, and a restart recovers the state from the snapshot
 * @param entries consecutive entries; existing entries from the index of the first one are deleted
 */
public record LogWrite(
        long seq, @Nullable HardState hardState, @Nullable SnapshotMeta snapshot, List<Entry> entries) {

    /** Creates a write without a snapshot. */
    public LogWrite(long seq, @Nullable HardState hardState, List<Entry> entries) {
        this(seq, hardState, null, entries);
    }
}
