package dev.rollcall.storage.mvcc;

import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The last compactions with the hash of the content at each, computed before rows were deleted. Members that have
 * compacted a revision can so be compared with members that have not, as in etcd (server/storage/mvcc/hash.go).
 *
 * <p>Sweeps run in the order of compactions, and the hash is computed when a sweep begins. Any thread may read, only
 * the apply thread writes.
 */
final class CompactionHashes {
    /** Same number as in etcd. */
    private static final int COMPACTIONS_MAX = 10;

    /**
     * One compaction.
     *
     * @param previous compact revision before this compaction
     * @param hash null until the sweep begins; until then no row that the hash covers is deleted
     */
    record Compaction(long previous, @Nullable Integer hash) {}

    private final ConcurrentSkipListMap<Long, Compaction> byRevision = new ConcurrentSkipListMap<>();

    /** The compaction at this revision, or null if it is not one of the last. */
    @Nullable
    Compaction get(long revision) {
        return byRevision.get(revision);
    }

    void add(long revision, long previous) {
        byRevision.put(revision, new Compaction(previous, null));
        while (byRevision.size() > COMPACTIONS_MAX) {
            byRevision.pollFirstEntry();
        }
    }

    /**
     * The compact revision of the next sweep: the first compaction without a hash, or its predecessor if that is not swept.
     */
    long nextSweep(KvContent content) {
        for (Map.Entry<Long, Compaction> next : byRevision.entrySet()) {
            Compaction compaction = next.getValue();
            if (compaction.hash() == null) {
                return compaction.previous() > content.compactFinished() ? compaction.previous() : next.getKey();
            }
        }
        return content.compactRevision();
    }

    /**
     * Begins a sweep. The hash of a compaction is computed when all earlier sweeps have finished, because only then it
     * covers exactly the remaining rows.
     */
    void beginSweep(KvContent content, long target) {
        Compaction compaction = byRevision.get(target);
        if (compaction != null && compaction.hash() == null && compaction.previous() <= content.compactFinished()) {
            int hash = content.log.checksum(RevisionLog.firstRow(target + 1));
            byRevision.put(target, new Compaction(compaction.previous(), hash));
        }
        content.setSweepRevision(target);
    }

    /**
     * Drops compactions without a hash. Called when the content is replaced, because the new content may already be
     * swept.
     */
    void dropPending() {
        byRevision.values().removeIf(compaction -> compaction.hash() == null);
    }
}
