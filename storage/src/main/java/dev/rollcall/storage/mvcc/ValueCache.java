package dev.rollcall.storage.mvcc;

import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Cache of values, limited in bytes, with CLOCK eviction (second chance). Written values first enter a small probation
 * queue and move to the main queue only if they are read there. Most values are never read, and long-lived garbage is
 * expensive to collect.
 *
 * <p>A value is evicted only after the flush that wrote it has been committed. So a value that is not cached is in the
 * file, unless it was compacted, which the reader checks. Unflushed values can exceed the limit; the state writer's
 * backlog bounds them.
 *
 * <p>Any thread may call {@link #get}. A loaded value of a key's newest revision is cached, and the calling thread
 * evicts others. Each revision with a cached value is in exactly one queue, and is owned by the thread that polled it.
 */
final class ValueCache {
    /** The objects of a value, its place in a queue, its revision and its key. */
    private static final int OVERHEAD_BYTES = 192;
    /** Limit for values on probation, at most a sixteenth of the whole limit. */
    private static final long PROBATION_BYTES = 1L << 20;
    /** Most values that a read or write moves out of probation, or gives a second chance, to bound its time. */
    private static final int SCAN_MAX = 64;

    private final ValueLoader loader;
    private final long limitBytes;
    private final long probationLimitBytes;
    private final ConcurrentLinkedQueue<Revision> clock = new ConcurrentLinkedQueue<>();
    private final AtomicLong bytes = new AtomicLong();
    private final ConcurrentLinkedQueue<Revision> probation = new ConcurrentLinkedQueue<>();
    private final AtomicLong probationBytes = new AtomicLong();
    private volatile long flushedRevision;

    ValueCache(ValueLoader loader, long limitBytes) {
        this.loader = loader;
        this.limitBytes = limitBytes;
        this.probationLimitBytes = Math.min(limitBytes / 16, PROBATION_BYTES);
    }

    /** Adds the value of a new revision. Apply thread. */
    void added(Revision revision, byte[] value) {
        if (!revision.tombstone()) {
            bytes.addAndGet(bytesOf(revision));
            probationBytes.addAndGet(bytesOf(revision));
            probation.add(revision);
            evictProbation(SCAN_MAX);
            evict();
        }
    }

    /** Reports that every revision up to this one is in the file, so that its value may be evicted. */
    void flushed(long revision) {
        flushedRevision = revision;
        evictProbation(Integer.MAX_VALUE); // there may be no later write that evicts the rest
        evict();
    }

    /**
     * The value, from memory or disk. Returns null if it is in neither and may have been compacted; a caller that knows
     * otherwise throws {@link #missing}. May block.
     */
    byte @Nullable [] get(Revision revision) {
        byte[] cached = getIfPresent(revision);
        if (cached != null) {
            return cached;
        }
        byte[] loaded = load(revision);
        if (loaded != null && !revision.superseded() && revision.cacheValue(loaded)) {
            bytes.addAndGet(bytesOf(revision));
            clock.add(revision);
            evict();
        }
        return loaded;
    }

    /** As {@link #get}, without caching or marking the value, so that full scans do not evict values in use. */
    byte @Nullable [] getUncached(Revision revision) {
        byte[] cached = revision.value();
        return cached != null ? cached : load(revision);
    }

    /** The value of a revision that cannot have been compacted, from {@link #get} or {@link #getUncached}. */
    byte[] getPinned(Revision revision, boolean cache) {
        byte[] value = cache ? get(revision) : getUncached(revision);
        if (value == null) {
            throw missing("row " + revision.rowId);
        }
        return value;
    }

    private byte @Nullable [] load(Revision revision) {
        byte[] loaded = loader.value(revision.rowId);
        if (loaded == null && !revision.superseded() && !revision.tombstone()) {
            throw missing("row " + revision.rowId);
        }
        return loaded;
    }

    /** Creates the exception for data that is missing although it was not compacted. */
    RuntimeException missing(String what) {
        return loader.missing(what);
    }

    /** The value if it is cached, else null. */
    byte @Nullable [] getIfPresent(Revision revision) {
        byte[] cached = revision.value();
        if (cached != null) {
            revision.setReferenced(true);
        }
        return cached;
    }

    /** Includes the revision and its key, which a queue still holds after a compaction has taken them out of the index. */
    private static long bytesOf(Revision revision) {
        return (long) OVERHEAD_BYTES + revision.valueBytes() + revision.owner.key.length;
    }

    long sizeBytes() {
        return bytes.get();
    }

    /**
     * Empties the probation queue down to its limit: values that were read move to the main queue, the others are
     * evicted.
     */
    private void evictProbation(int scanMax) {
        for (int scanned = 0; scanned < scanMax && probationBytes.get() > probationLimitBytes; scanned++) {
            Revision first = probation.peek();
            Revision oldest = first == null || first.main() > flushedRevision ? null : probation.poll();
            if (oldest == null) {
                return;
            }
            byte[] value = oldest.value();
            probationBytes.addAndGet(-bytesOf(oldest));
            // The state writer calls this too, so the polled revision may not be the one that was peeked.
            evictOrKeep(oldest, value);
        }
    }

    /** Evicts down to the limit, because one large value can need the space of thousands. */
    private void evict() {
        for (int scanned = 0; bytes.get() > limitBytes; scanned++) {
            Revision oldest = clock.poll();
            if (oldest == null) {
                return;
            }
            boolean lastChance = scanned >= SCAN_MAX;
            if (lastChance) {
                oldest.setReferenced(false);
            }
            evictOrKeep(oldest, oldest.value());
            if (lastChance && oldest.value() != null) {
                return; // the queue may hold only values that cannot be evicted yet
            }
        }
    }

    private void evictOrKeep(Revision oldest, byte @Nullable [] value) {
        boolean keep = oldest.main() > flushedRevision || (oldest.referenced() && !oldest.superseded());
        if (keep || value == null) {
            oldest.setReferenced(false);
            clock.add(oldest);
        } else {
            bytes.addAndGet(-bytesOf(oldest));
            oldest.evictValue();
        }
    }
}
