package dev.rollcall.storage.mvcc;

import dev.rollcall.storage.api.EtcdError;

/**
 * Compacts the store. {@link #schedule} moves the compact revision, and {@link #step} deletes superseded revisions a
 * few at a time. Owned by the apply thread.
 *
 * <p>For each key the last revision at or below the compact revision is kept, unless it is an older tombstone. A
 * tombstone <em>at</em> the compact revision is kept until the next compaction, because a watcher may still start
 * there. A sweep always finishes for the revision it began with; later compactions are swept afterwards in order, so
 * frequent compactions cannot starve it. After a restart an unfinished sweep begins again. A sweep does not
 * begin while {@link ReadPins} has an older revision.
 */
public final class Compactor {
    private final KvStore store;
    private final RowChangeListener changes;
    private long target;
    private boolean sweeping;
    private long nextRow;

    public Compactor(KvStore store, RowChangeListener changes) {
        this.store = store;
        this.changes = changes;
    }

    /**
     * Moves the compact revision. Revision 0 is accepted and ignored if the store was never compacted, as in etcd.
     *
     * @throws dev.rollcall.storage.api.EtcdException if the revision is already compacted or in the future
     */
    public void schedule(long revision) {
        long last = store.current().compactRevision();
        if (revision == 0 && last == 0) {
            return;
        }
        Reject.when(revision <= last, EtcdError.COMPACTED);
        Reject.when(revision > store.current().revision(), EtcdError.FUTURE_REVISION);
        store.compact(revision);
    }

    /** Whether superseded revisions remain to be deleted, and no reader needs them. */
    public boolean pending() {
        if (store.current().compactFinished() >= store.current().compactRevision()) {
            return false;
        }
        if (target == 0) {
            // It stays, so that only readers that began earlier can delay it.
            target = store.nextSweep();
        }
        return sweeping || !store.current().pins.holdsBack(target);
    }

    /**
     * Deletes superseded revisions among the next {@code maxRows} rows, rounded up to pages of
     * {@value RevisionPage#MAX_ROWS}.
     */
    public void step(int maxRows) {
        if (!pending()) {
            return;
        }
        if (!sweeping) {
            sweeping = true;
            store.beginSweep(target);
            nextRow = 0;
        }
        long end = RevisionLog.firstRow(target + 1);
        for (int scanned = 0; scanned < maxRows && nextRow < end; scanned += RevisionPage.MAX_ROWS) {
            nextRow = store.current().log.sweep(nextRow, end, this::keep);
        }
        if (nextRow >= end) {
            store.current().setCompactFinished(target);
            restart();
        }
    }

    /** Aborts the current sweep. Called when the content of the store is replaced. */
    public void restart() {
        target = 0;
        sweeping = false;
    }

    private boolean keep(Revision revision) {
        boolean last = !revision.superseded() || RevisionLog.revisionOf(revision.successor()) > target;
        if (last && isRetained(revision, target)) {
            return true;
        }
        store.current().drop(revision);
        store.operations().compacted();
        changes.dropped(revision.rowId());
        return false;
    }

    /** Whether compaction keeps the last revision of a key at or below {@code compacted}. */
    static boolean isRetained(Revision last, long compacted) {
        return !last.tombstone() || last.main() == compacted;
    }
}
