package dev.rollcall.storage.mvcc;

import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.mvcc.RangeUsage.Size;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The content of a {@link KvStore}: the key index, all revisions in order, cached values, and the loader for the
 * others. Installing a snapshot replaces it as a whole. Only the apply thread writes; readers take no lock.
 */
final class KvContent {
    /** Measured heap use of a key in the index, without its bytes. */
    static final int KEY_BYTES = 80;

    /** Measured heap use of a revision, without its value. */
    static final int REVISION_BYTES = 74;

    final KeyIndex index = new KeyIndex();
    final RangeUsage usage = new RangeUsage(index);
    final RevisionLog log = new RevisionLog();
    final ValueCache values;
    final ReadPins pins = new ReadPins();
    private final AtomicLong indexBytes = new AtomicLong();
    private final AtomicLong liveKeys = new AtomicLong();
    private volatile long revision = 1;
    private volatile long compactRevision;
    private volatile long compactFinished;
    private volatile long sweepRevision;

    KvContent(ValueLoader cold, long valueCacheBytes) {
        values = new ValueCache(cold, valueCacheBytes);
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
        return indexBytes.get();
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

    /** Appends the newest revision. Apply thread. */
    void append(Revision newest, int checksum) {
        KeyHistory owner = newest.owner;
        Revision before = owner.newest();
        boolean wasLive = before != null && !before.tombstone();
        if (wasLive == newest.tombstone()) {
            liveKeys.addAndGet(wasLive ? -1 : 1);
        }
        count(newest, 1);
        owner.append(newest);
        log.append(newest, checksum);
    }

    /** Removes the oldest revision of a key, and the key with its last revision. Apply thread. */
    void drop(Revision oldest) {
        KeyHistory owner = oldest.owner;
        owner.dropOldest(oldest);
        count(oldest, -1);
        if (owner.isEmpty()) {
            index.remove(owner);
        }
    }

    /** Counts a revision while it is not in its history: before it is appended, or after it is dropped. */
    private void count(Revision revision, int sign) {
        KeyHistory owner = revision.owner;
        Size change = Size.ofRevision(owner.key.length, revision.valueBytes(), owner.isEmpty())
                .times(sign);
        indexBytes.addAndGet(change.indexBytes());
        usage.add(owner.key, change);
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
        for (KeyHistory history : index.all()) {
            Revision[] all = history.all();
            for (int i = 0; i < all.length && all[i].main() <= upTo; i++) {
                boolean last = i + 1 == all.length || all[i + 1].main() > compacted;
                if (all[i].main() > compacted || (last && Compactor.isRetained(all[i], compacted))) {
                    byte[] value = values.getUncached(all[i]);
                    if (value == null) {
                        return null;
                    }
                    sum += (int) all[i].row(value).crc();
                }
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
