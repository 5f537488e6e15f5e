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
 * evicts others. Each cached value is in exactly one queue, and is owned by the thread that polled it.
 */
final class ValueCache {
    static final byte[] EMPTY = {};

    /** Twice the objects of a value and its place in a queue, because their number decides the pause of a collection. */
    private static final int OVERHEAD_BYTES = 160;
    /** Limit for values on probation, at most a sixteenth of the whole limit. */
    private static final long PROBATION_BYTES = 1L << 20;
    /** Most values that a read or write moves out of probation, or gives a second chance, to bound its time. */
    private static final int SCAN_MAX = 64;

    /** The value of a row. Copies of its page share it, so that an eviction reaches all of them. */
    static final class Entry {
        private final long rowId;
        private final int heapBytes;

        /** Null once it is evicted. */
        private volatile byte @Nullable [] value;

        /** Whether the value was read since it was last examined. A lost update only changes what is evicted. */
        private boolean referenced;

        private Entry(Revision revision, byte[] value) {
            this.rowId = revision.rowId();
            this.heapBytes = OVERHEAD_BYTES + value.length;
            this.value = value;
        }
    }

    private final RevisionLog log;
    private final ValueLoader loader;
    private final long limitBytes;
    private final long probationLimitBytes;
    private final ConcurrentLinkedQueue<Entry> clock = new ConcurrentLinkedQueue<>();
    private final AtomicLong bytes = new AtomicLong();
    private final ConcurrentLinkedQueue<Entry> probation = new ConcurrentLinkedQueue<>();
    private final AtomicLong probationBytes = new AtomicLong();
    private volatile long flushedRevision;

    ValueCache(RevisionLog log, ValueLoader loader, long limitBytes) {
        this.log = log;
        this.loader = loader;
        this.limitBytes = limitBytes;
        this.probationLimitBytes = Math.min(limitBytes / 16, PROBATION_BYTES);
    }

    /** Adds the value of a new revision. Apply thread. */
    void added(Revision revision, byte[] value) {
        if (value.length > 0) {
            Entry entry = new Entry(revision, value);
            revision.replaceCached(null, entry);
            bytes.addAndGet(entry.heapBytes);
            probationBytes.addAndGet(entry.heapBytes);
            probation.add(entry);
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
        if (loaded != null && !revision.superseded()) {
            Entry known = revision.cached();
            Entry entry = new Entry(revision, loaded);
            if ((known == null || known.value == null) && revision.replaceCached(known, entry)) {
                bytes.addAndGet(entry.heapBytes);
                clock.add(entry);
                evict();
            }
        }
        return loaded;
    }

    /** As {@link #get}, without caching or marking the value, so that full scans do not evict values in use. */
    byte @Nullable [] getUncached(Revision revision) {
        byte[] cached = cached(revision, false);
        return cached != null ? cached : load(revision);
    }

    /** The value of a revision that cannot have been compacted, from {@link #get} or {@link #getUncached}. */
    byte[] getPinned(Revision revision, boolean cache) {
        byte[] value = cache ? get(revision) : getUncached(revision);
        if (value == null) {
            throw missing("row " + revision.rowId());
        }
        return value;
    }

    private byte @Nullable [] load(Revision revision) {
        byte[] loaded = loader.value(revision.rowId());
        if (loaded == null && log.find(revision.rowId()) != null) {
            throw missing("row " + revision.rowId());
        }
        return loaded;
    }

    /** Creates the exception for data that is missing although it was not compacted. */
    RuntimeException missing(String what) {
        return loader.missing(what);
    }

    /** The value if it is cached, else null. */
    byte @Nullable [] getIfPresent(Revision revision) {
        return cached(revision, true);
    }

    private static byte @Nullable [] cached(Revision revision, boolean mark) {
        Entry entry = revision.cached();
        if (entry == null) {
            return revision.valueBytes() == 0 ? EMPTY : null;
        }
        if (mark && !entry.referenced) {
            entry.referenced = true;
        }
        return entry.value;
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
            Entry first = probation.peek();
            Entry oldest = first == null || isUnflushed(first) ? null : probation.poll();
            if (oldest == null) {
                return;
            }
            probationBytes.addAndGet(-oldest.heapBytes);
            // The state writer calls this too, so the polled revision may not be the one that was peeked.
            evictOrKeep(oldest);
        }
    }

    /** Evicts down to the limit, because one large value can need the space of thousands. */
    private void evict() {
        for (int scanned = 0; bytes.get() > limitBytes; scanned++) {
            Entry oldest = clock.poll();
            if (oldest == null) {
                return;
            }
            boolean lastChance = scanned >= SCAN_MAX;
            if (lastChance) {
                oldest.referenced = false;
            }
            evictOrKeep(oldest);
            if (lastChance && oldest.value != null) {
                return; // the queue may hold only values that cannot be evicted yet
            }
        }
    }

    private void evictOrKeep(Entry oldest) {
        Revision revision = log.find(oldest.rowId);
        if (isUnflushed(oldest) || (oldest.referenced && revision != null && !revision.superseded())) {
            oldest.referenced = false;
            clock.add(oldest);
            return;
        }
        bytes.addAndGet(-oldest.heapBytes);
        oldest.value = null;
        if (revision != null) {
            revision.replaceCached(oldest, null);
        }
    }

    private boolean isUnflushed(Entry entry) {
        return RevisionLog.revisionOf(entry.rowId) > flushedRevision;
    }
}
