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
import java.util.Objects;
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
    private List<RevisionEvents.Change> events = new ArrayList<>();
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
        if (row.tombstone() != (row.version() == 0)) {
            throw new IllegalStateException("row " + row.rowId() + " of the state file is inconsistent");
        }
        IndexedKey key = store.current().index.getOrAdd(row.key());
        store.current().append(key, newest(key), row);
    }

    /**
     * Finishes loading after the last row: attaches keys to their leases and publishes the revision of the state file.
     */
    public void finishRestore(StateMeta meta) {
        KvContent content = store.current();
        for (Revision row = content.log.ceiling(0); row != null; row = content.log.after(row)) {
            if (row.lease() != 0 && !row.superseded()) {
                leases.attach(
                        row.lease(), Objects.requireNonNull(content.keyOf(row)).bytes());
                leases.countRevision(row.lease(), row.main(), 1);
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
        IndexedKey live = findLive(key);
        Revision newest = live == null ? null : newest(live);
        return newest == null
                ? null
                : KeyValues.of(newest.row(key, store.current().values.getPinned(newest, true)));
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
        for (IndexedKey key : store.current().index.in(range)) {
            if (key.endsWithPutBelow(Long.MAX_VALUE)) {
                found.add(key.bytes());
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
        IndexedKey indexed = store.current().index.getOrAdd(key);
        byte[] shared = key.length > KeyPage.MAX_PACKED_BYTES ? indexed.bytes() : key;
        Revision before = newest(indexed);
        long oldLease = before == null ? 0 : before.lease();
        if (oldLease != lease) {
            detach(oldLease, shared);
            if (lease != 0) {
                leases.attach(lease, shared);
            }
        }
        Revision live = before == null || before.tombstone() ? null : before;
        long created = live == null ? finished + 1 : live.createRevision();
        long version = live == null ? 1 : live.version() + 1;
        append(indexed, before, new KvRow(finished + 1, nextChange(), shared, created, version, lease, false, value));
    }

    /** Deletes a key. Returns false if it does not exist. */
    public boolean delete(byte[] key) {
        IndexedKey live = findLive(key);
        if (live == null) {
            return false;
        }
        Revision before = Objects.requireNonNull(newest(live));
        detach(before.lease(), key);
        append(live, before, new KvRow(finished + 1, nextChange(), key, 0, 0, 0, true, ValueCache.EMPTY));
        return true;
    }

    /** Combines all changes since the last call into one revision. Does nothing if there are none. */
    public void finishRevision() {
        if (!events.isEmpty()) {
            finished++;
            unpublished.add(new RevisionEvents(events));
            events = new ArrayList<>();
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

    private void append(IndexedKey key, @Nullable Revision before, KvRow row) {
        KvContent content = store.current();
        Revision added = content.append(key, before, row);
        content.values.added(added, row.value());
        if (before != null) {
            leases.countRevision(before.lease(), before.main(), -1);
        }
        leases.countRevision(row.lease(), row.main(), 1);
        events.add(new RevisionEvents.Change(row, added.formerLease()));
        changes.added(row);
    }

    private int nextChange() {
        if (events.size() >= CHANGES_MAX) {
            throw new IllegalStateException("more than " + CHANGES_MAX + " changes in revision " + (finished + 1));
        }
        return events.size();
    }

    private @Nullable IndexedKey findLive(byte[] key) {
        IndexedKey found = store.current().index.get(key);
        return found != null && found.endsWithPutBelow(Long.MAX_VALUE) ? found : null;
    }

    private @Nullable Revision newest(IndexedKey key) {
        return store.current().log.find(key.newestRow());
    }

    private void detach(long lease, byte[] key) {
        if (lease != 0) {
            leases.detach(lease, key);
        }
    }
}
