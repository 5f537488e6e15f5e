package dev.rollcall.storage.mvcc;

import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.lease.LeaseTable;
import dev.rollcall.storage.row.KvRow;
import dev.rollcall.storage.row.StateMeta;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The only writer of a {@link KvStore}. Owned by the apply thread.
 *
 * <p>After the changes of a request, {@link #finishRevision} combines them into one revision, and {@link #publish}
 * makes all finished revisions visible to readers and watchers. The request itself sees its own changes at once.
 */
public final class KvWriter {
    /** Most changes in one revision, limited by the bits of the row id. */
    public static final int CHANGES_MAX = 1 << KvRow.SUB_BITS;

    private final KvStore store;
    private final LeaseTable leases;
    private final RowChangeListener changes;
    private final List<RevisionEvents> unpublished = new ArrayList<>();
    private List<Revision> events = new ArrayList<>();
    private List<byte[]> eventValues = new ArrayList<>();
    private long finished;

    public KvWriter(KvStore store, LeaseTable leases, RowChangeListener changes) {
        this.store = store;
        this.leases = leases;
        this.changes = changes;
        this.finished = store.revision();
    }

    /**
     * Loads a row of the state file at start. Rows must come in the order of their ids; their values stay in the file.
     */
    public void restore(KvRow row) {
        KeyHistory history = store.current().index.getOrAdd(row.key());
        Revision revision = Revision.stored(history, row);
        if (row.tombstone() != revision.tombstone()) {
            throw new IllegalStateException("row " + row.rowId() + " of the state file is inconsistent");
        }
        store.current().append(revision, (int) row.crc());
    }

    /**
     * Finishes loading after the last row: attaches keys to their leases and publishes the revision of the state file.
     */
    public void finishRestore(StateMeta meta) {
        for (KeyHistory history : store.current().index.all()) {
            Revision newest = history.newest();
            if (newest != null && newest.lease != 0) {
                leases.attach(newest.lease, history.key);
            }
        }
        finished = meta.revision();
        store.current().setCompactRevision(meta.compactScheduled());
        store.current().setSweepRevision(meta.compactScheduled());
        store.current().setCompactFinished(meta.compactFinished());
        store.current().values.flushed(meta.revision());
        store.feed().resetAbove(meta.revision());
        store.current().setRevision(meta.revision());
    }

    /** Replaces the content with that of another store, which must not be used afterwards. */
    public void adopt(KvWriter next) {
        if (!events.isEmpty() || next.finished < finished) {
            throw new IllegalStateException("revision " + next.finished + " cannot replace revision " + finished);
        }
        finished = next.finished;
        unpublished.clear();
        store.adopt(next.store.current());
    }

    /** Reports that the state file contains every revision up to this one. */
    public void flushed(long revision) {
        store.current().values.flushed(revision);
    }

    public OperationCounts operations() {
        return store.operations();
    }

    /** Newest revision as seen by the current request, including its own changes. */
    public long revision() {
        return events.isEmpty() ? finished : finished + 1;
    }

    /** The key as seen by the current request; null if it does not exist. May block on disk reads. */
    public @Nullable KeyValue get(byte[] key) {
        Revision newest = findLive(key);
        return newest == null
                ? null
                : KeyValues.of(newest, store.current().values.getPinned(newest, true));
    }

    /** Whether the key exists. */
    public boolean contains(byte[] key) {
        return findLive(key) != null;
    }

    /**
     * Reads a range as seen by the current request. Its revision must have been checked.
     *
     * @param sizeCheck receives the size of the response while it is built
     */
    public RangeResponse.Builder range(RangeRequest request, ResponseSizeCheck sizeCheck) {
        store.operations().range();
        return store.requirePresent(new RangeQuery(store.current(), request, null, sizeCheck).build(revision()));
    }

    /**
     * Checks the requested revision of a range.
     *
     * @throws dev.rollcall.storage.api.EtcdException if it is compacted or in the future
     */
    public void checkReadable(RangeRequest request) {
        store.current().checkReadableInTxn(request.getRevision(), revision());
    }

    /** Describes a range as seen by the current request, without reading it. Its revision must have been checked. */
    public DeferredResponse.Range defer(int operation, RangeRequest request) {
        long endRow = request.getRevision() > 0
                ? RevisionLog.firstRow(request.getRevision() + 1)
                : RevisionLog.firstRow(finished + 1) + events.size();
        return new DeferredResponse.Range(operation, request, endRow);
    }

    /** Whether all guards hold as seen by the current request. */
    public boolean holds(List<Compare> compares) {
        return KvStore.holds(store.current(), compares, revision());
    }

    /** Existing keys in a range, in order, at most {@code limit}. */
    public List<byte[]> keys(KeyInterval range, int limit) {
        List<byte[]> found = new ArrayList<>();
        for (KeyHistory history : store.current().index.in(range)) {
            Revision newest = history.newest();
            if (newest != null && !newest.tombstone()) {
                found.add(history.key);
                if (found.size() == limit) {
                    break;
                }
            }
        }
        return found;
    }

    /** Sets a key. The lease must exist unless it is 0. The arrays must not be modified afterwards. */
    public void put(byte[] key, byte[] value, long lease) {
        store.operations().put(key.length + value.length);
        KeyHistory history = store.current().index.getOrAdd(key);
        Revision before = history.newest();
        long oldLease = before == null ? 0 : before.lease;
        if (oldLease != lease) {
            detach(oldLease, history.key);
            if (lease != 0) {
                leases.attach(lease, history.key);
            }
        }
        Revision live = before == null || before.tombstone() ? null : before;
        long created = live == null ? finished + 1 : live.createRevision;
        long version = live == null ? 1 : live.version + 1;
        append(new Revision(history, nextRowId(), created, version, lease, value), value);
    }

    /** Deletes a key. Returns false if it does not exist. */
    public boolean delete(byte[] key) {
        Revision before = findLive(key);
        if (before == null) {
            return false;
        }
        detach(before.lease, before.owner.key);
        byte[] none = new byte[0];
        append(new Revision(before.owner, nextRowId(), 0, 0, 0, none), none);
        return true;
    }

    /** Combines all changes since the last call into one revision. Does nothing if there are none. */
    public void finishRevision() {
        if (!events.isEmpty()) {
            finished++;
            unpublished.add(new RevisionEvents(events, eventValues));
            events = new ArrayList<>();
            eventValues = new ArrayList<>();
        }
    }

    /** Makes all finished revisions visible to readers and watchers at once. */
    public void publish() {
        if (!events.isEmpty()) {
            throw new IllegalStateException("revision " + (finished + 1) + " is not finished");
        }
        if (!unpublished.isEmpty()) {
            unpublished.forEach(store.feed()::add);
            unpublished.clear();
            store.current().setRevision(finished);
        }
    }

    private void append(Revision revision, byte[] value) {
        KvRow row = revision.row(value);
        store.current().append(revision, (int) row.crc());
        store.current().values.added(revision, value);
        events.add(revision);
        eventValues.add(value);
        changes.added(row);
    }

    private long nextRowId() {
        if (events.size() >= CHANGES_MAX) {
            throw new IllegalStateException("more than " + CHANGES_MAX + " changes in revision " + (finished + 1));
        }
        return KvRow.rowId(finished + 1, events.size());
    }

    private @Nullable Revision findLive(byte[] key) {
        KeyHistory history = store.current().index.get(key);
        Revision newest = history == null ? null : history.newest();
        return newest == null || newest.tombstone() ? null : newest;
    }

    private void detach(long lease, byte[] key) {
        if (lease != 0) {
            leases.detach(lease, key);
        }
    }
}
