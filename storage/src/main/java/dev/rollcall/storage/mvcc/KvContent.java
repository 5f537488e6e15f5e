package dev.rollcall.storage.mvcc;

import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.mvcc.RangeUsage.Size;
import dev.rollcall.storage.row.KvRow;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The content of a {@link KvStore}: the key index, all revisions in order, cached values, and the loader for the
 * others. Installing a snapshot replaces it as a whole. Only the apply thread writes; readers take no lock.
 */
final class KvContent {
    /**
     * What a key counts in the heap, without its bytes. Its page needs less. The rest is for the rows that wait for the state file
     * when one request deletes all keys, and for the copy in its lease.
     */
    static final int KEY_BYTES = 80;

    /** The same for a revision, without its value. */
    static final int REVISION_BYTES = 74;

    final KeyIndex index = new KeyIndex();
    final RevisionLog log = new RevisionLog();
    final RangeUsage usage = new RangeUsage(index, log);
    final ValueCache values;
    final ReadPins pins = new ReadPins();
    private final AtomicLong indexBytes = new AtomicLong();
    private final AtomicLong liveKeys = new AtomicLong();
    private volatile long unusedIdBytes;
    private volatile long revision = 1;
    private volatile long compactRevision;
    private volatile long compactFinished;
    private volatile long sweepRevision;

    KvContent(ValueLoader cold, long valueCacheBytes) {
        values = new ValueCache(log, cold, valueCacheBytes);
    }

    /** Newest published revision. */
    long revision() {
        return revision;
    }

    /** Reads below this revision are rejected. */
    long compactRevision() {
        return compactRevision;
    }

    /** Revision up to which superseded revisions are deleted. */
    long compactFinished() {
        return compactFinished;
    }

    /** Compact revision of the last sweep that began. Revisions that it supersedes may be deleted. */
    long sweepRevision() {
        return sweepRevision;
    }

    /** Estimated heap use of keys and revisions, without values. */
    long indexBytes() {
        return indexBytes.get() + unusedIdBytes;
    }

    /** Number of keys that are not deleted. */
    long liveKeys() {
        return liveKeys.get();
    }

    /** Apply thread. */
    void setRevision(long newest) {
        revision = newest;
    }

    /** Apply thread. */
    void setCompactRevision(long scheduled) {
        compactRevision = scheduled;
    }

    /** Apply thread. */
    void setSweepRevision(long target) {
        sweepRevision = target;
    }

    /** Apply thread. */
    void setCompactFinished(long finished) {
        compactFinished = finished;
    }

    /**
     * Appends the newest revision of a key. Apply thread.
     *
     * @param before its newest revision so far
     */
    Revision append(IndexedKey key, @Nullable Revision before, KvRow row) {
        boolean wasLive = before != null && !before.tombstone();
        if (wasLive == row.tombstone()) {
            liveKeys.addAndGet(wasLive ? -1 : 1);
        }
        count(row.key(), Size.ofRevision(row.key().length, row.value().length, before == null));
        // A reader that sees the key's new head must find its row.
        Revision added = log.append(row, key.id(), before);
        key.setNewest(row.rowId(), row.tombstone());
        return added;
    }

    /** Accounts for the oldest revision of a key, which the log drops, and removes the key with its last one. Apply thread. */
    void drop(Revision oldest) {
        byte[] key = Objects.requireNonNull(keyOf(oldest)).bytes();
        if (!oldest.superseded()) {
            index.remove(key);
        }
        count(
                key,
                Size.ofRevision(key.length, oldest.valueBytes(), !oldest.superseded())
                        .times(-1));
    }

    private void count(byte[] key, Size change) {
        indexBytes.addAndGet(change.indexBytes());
        if (unusedIdBytes != index.ids.unusedBytes()) {
            unusedIdBytes = index.ids.unusedBytes();
        }
        usage.add(key, change);
    }

    /** The key of a revision. The result is null or invalid if the revision was compacted. */
    @Nullable
    IndexedKey keyOf(Revision revision) {
        return index.ids.find(revision.keyId());
    }

    /**
     * Hash of the logical content between two revisions: the sum of the row checksums. For each key it covers all revisions
     * above {@code compacted} up to {@code upTo}, and the one visible at {@code compacted}. It does not depend on which
     * superseded revisions are already deleted, in memory or in the file.
     *
     * <p>It is computed from the values, and blocks on disk reads. The result is null or invalid if a sweep for a later
     * compaction has begun.
     */
    @Nullable
    Integer hash(long compacted, long upTo) {
        int sum = 0;
        for (IndexedKey key : index.all()) {
            Revision next = log.before(key, RevisionLog.firstRow(upTo + 1));
            while (next != null && (next.main() > compacted || Compactor.isRetained(next, compacted))) {
                byte[] value = values.getUncached(next);
                if (value == null) {
                    return null;
                }
                sum += (int) next.row(key.bytes(), value).computedCrc();
                next = next.main() > compacted ? log.find(next.previous()) : null;
            }
        }
        return sum;
    }

    /**
     * Rejects a requested revision that is compacted, or above {@code newest}. Zero and negative numbers stand for the
     * newest revision.
     */
    void checkReadable(long requested, long newest) {
        Reject.when(requested > newest, EtcdError.FUTURE_REVISION);
        Reject.when(requested > 0 && requested < compactRevision, EtcdError.COMPACTED);
    }

    /**
     * As {@link #checkReadable}, for a range inside a transaction. There only 0 stands for the newest revision in etcd:
     * a negative revision counts as compacted, except -1 while the store was never compacted.
     */
    void checkReadableInTxn(long requested, long newest) {
        checkReadable(requested, newest);
        Reject.when(requested < 0 && (compactRevision > 0 || requested < -1), EtcdError.COMPACTED);
    }
}
