package dev.rollcall.storage.mvcc;

import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Source of events for watchers. Recent revisions are in a ring that is limited in bytes and number; older ones are
 * read from the store with {@link #history}. A watcher is a cursor and has no queue, so slow watchers need no memory.
 *
 * <p>A watcher compares its cursor, which is the next revision it needs:
 * <ul>
 *   <li>below {@link KvStore#compactRevision()}: it is cancelled, even if the revision is still in the ring,
 *   <li>at or above {@link #ringStart()}: it uses {@link #pull},
 *   <li>in between: it uses {@link #history} on a worker thread,
 *   <li>above {@link #published()}: it is up to date.
 * </ul>
 *
 * <p>Any thread may read; only the apply thread adds. Each revision above 1 has at least one event.
 */
public final class RevisionFeed {
    /** Most revisions in the ring. */
    static final int RING_REVISIONS = 1 << 12;

    private final KvStore store;
    private final long limitBytes;
    private final AtomicReferenceArray<@Nullable RevisionEvents> ring = new AtomicReferenceArray<>(RING_REVISIONS);
    private long bytes;
    private volatile long ringStart = 2;

    RevisionFeed(KvStore store, long limitBytes) {
        this.store = store;
        this.limitBytes = limitBytes;
    }

    /** Newest published revision. */
    public long published() {
        return store.revision();
    }

    /** Oldest revision in the ring; {@link #published()} plus 1 if the ring is empty. */
    public long ringStart() {
        return ringStart;
    }

    /**
     * Up to {@code maxRevisions} consecutive revisions from the ring, starting with {@code fromRevision}. Empty if that
     * revision is not published yet or no longer in the ring. Never blocks.
     */
    public List<RevisionEvents> pull(long fromRevision, int maxRevisions) {
        List<RevisionEvents> found = new ArrayList<>();
        long last = Math.min(published(), fromRevision + maxRevisions - 1);
        for (long revision = fromRevision; revision <= last; revision++) {
            RevisionEvents events = ring.get(slot(revision));
            if (events == null || events.revision() != revision) {
                // The ring has moved on; later revisions would not be consecutive.
                return found;
            }
            found.add(events);
        }
        return found;
    }

    /**
     * Consecutive revisions from the store, from {@code fromRevision} up to {@code toRevision}. Ends early after
     * {@code maxRevisions}, or with the revision that reaches the byte limit of the ring. Empty only if no revision in
     * between is published. Blocks on disk reads, so call it on a worker thread.
     *
     * @throws dev.rollcall.storage.api.EtcdException {@code COMPACTED} if {@code fromRevision} is below the compact
     *     revision
     */
    public List<RevisionEvents> history(long fromRevision, long toRevision, int maxRevisions) {
        List<RevisionEvents> found =
                store.withContent(content -> history(content, fromRevision, toRevision, maxRevisions));
        return found == null ? List.of() : found;
    }

    private List<RevisionEvents> history(KvContent content, long fromRevision, long toRevision, int maxRevisions) {
        long from = Math.max(fromRevision, 2);
        Reject.when(fromRevision < content.compactRevision(), EtcdError.COMPACTED);
        long last = Math.min(Math.min(toRevision, content.revision()), from + maxRevisions - 1);
        List<RevisionEvents> found = new ArrayList<>();
        if (from <= last) {
            boolean complete = read(content, from, last, found);
            Reject.when(fromRevision < content.compactRevision(), EtcdError.COMPACTED);
            if (!complete || found.isEmpty()) {
                throw content.values.missing("history from revision " + from + " to " + last);
            }
        }
        return found;
    }

    /** Returns false if a row is missing. */
    private boolean read(KvContent content, long from, long last, List<RevisionEvents> found) {
        RowViews rows = new RowViews();
        long size = 0;
        Revision row = content.log.ceiling(RevisionLog.firstRow(from));
        while (row != null && row.main() <= last && size < limitBytes) {
            IndexedKey key = content.keyOf(row);
            byte[] value = content.values.getUncached(row);
            if (key == null || value == null) {
                return false;
            }
            rows.append(key, row, value);
            long revision = row.main();
            row = content.log.after(row);
            if (row == null || row.main() != revision) {
                RevisionEvents whole = new RevisionEvents(rows);
                found.add(whole);
                size += whole.sizeBytes();
                rows = new RowViews();
            }
        }
        return true;
    }

    /**
     * The key before this revision: the {@code prev_kv} of an event. Null if it did not exist or was compacted. Blocks
     * on disk reads unless {@link #isPreviousInMemory}.
     */
    public @Nullable KeyValue previous(byte[] key, long modRevision) {
        return store.withContent(content -> {
            Revision before = revisionBefore(content, key, modRevision);
            byte[] value = before == null ? null : content.values.get(before);
            if (before == null || content.compactRevision() >= modRevision) {
                return null;
            }
            if (value == null) {
                throw content.values.missing("row " + before.rowId());
            }
            return KeyValues.of(before.row(key, value));
        });
    }

    /** Whether {@link #previous} needs no disk read. */
    public boolean isPreviousInMemory(byte[] key, long modRevision) {
        KvContent content = store.current();
        Revision before = revisionBefore(content, key, modRevision);
        return before == null || content.values.getIfPresent(before) != null;
    }

    private static @Nullable Revision revisionBefore(KvContent content, byte[] key, long modRevision) {
        if (content.compactRevision() >= modRevision) {
            return null;
        }
        IndexedKey found = content.index.get(key);
        return found == null ? null : content.log.liveBefore(found, RevisionLog.firstRow(modRevision));
    }

    /** Adds the next revision. It becomes visible when the store publishes it. Apply thread. */
    void add(RevisionEvents events) {
        long revision = events.revision();
        long size = events.heapBytes();
        boolean skipped = size > limitBytes || events.isLarge();
        long start = ringStart;
        while (start < revision && (skipped || bytes + size > limitBytes || revision - start >= RING_REVISIONS)) {
            RevisionEvents oldest = ring.getAndSet(slot(start), null);
            bytes -= oldest == null ? 0 : oldest.heapBytes();
            start++;
        }
        if (skipped) {
            // Watchers read it as history, on a worker.
            start = revision + 1;
        } else {
            ring.set(slot(revision), events);
            bytes += size;
        }
        ringStart = start;
    }

    /** Clears the ring, which continues after this revision. Apply thread. */
    void resetAbove(long revision) {
        long start = ringStart;
        ringStart = revision + 1;
        for (long old = start; bytes > 0 && old < start + RING_REVISIONS; old++) {
            RevisionEvents removed = ring.getAndSet(slot(old), null);
            bytes -= removed == null ? 0 : removed.heapBytes();
        }
    }

    private static int slot(long revision) {
        return (int) (revision & (RING_REVISIONS - 1));
    }
}
