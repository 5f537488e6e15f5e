package dev.rollcall.raft.core;

import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which part of this member's state is durable, being written, or still to be written. Writes are numbered; the
 * completion of one implies the completion of all before it.
 */
final class Persistence {
    /**
     * Lowest acceptable write throughput, in bytes per tick of 10 ms. A larger write gets more time before the disk
     * counts as stalled.
     */
    private static final long BYTES_PER_TICK = 100 << 10;

    /** Write in flight, and the highest index of the current log that it makes durable. */
    private static final class Outstanding {
        final long seq;
        final @Nullable SnapshotMeta snapshot;
        final long bytes;
        long through;

        Outstanding(long seq, @Nullable SnapshotMeta snapshot, long through, long bytes) {
            this.seq = seq;
            this.snapshot = snapshot;
            this.through = through;
            this.bytes = bytes;
        }
    }

    private final ArrayDeque<Outstanding> outstanding = new ArrayDeque<>();
    private HardState written;
    private long firstUnwritten;
    private long nextSeq = 1;
    private long durableSeq;
    private long ballotSeq;
    private long entrySeq;
    private long durableIndex;
    private int ticksWithoutProgress;
    private @Nullable SnapshotMeta unwrittenSnapshot;
    private boolean restoring;
    private @Nullable SnapshotMeta restored;

    Persistence(HardState recovered, long lastIndex) {
        written = recovered;
        durableIndex = lastIndex;
        firstUnwritten = lastIndex + 1;
    }

    /** The term or the vote has changed. */
    void ballotChanged() {
        ballotSeq = nextSeq;
    }

    /**
     * The log has changed from this index on. Writes in flight may contain older entries for these indices, so their
     * completion does not make the new entries durable.
     */
    void entriesChanged(long from) {
        firstUnwritten = Math.min(firstUnwritten, from);
        durableIndex = Math.min(durableIndex, from - 1);
        for (Outstanding write : outstanding) {
            write.through = Math.min(write.through, from - 1);
        }
        entrySeq = nextSeq;
    }

    /**
     * The log was replaced by a snapshot.
     *
     * @param committed commit index before that; only entries up to it are both on disk and part of the snapshot
     */
    void logReset(SnapshotMeta snapshot, long committed) {
        entriesChanged(committed + 1);
        firstUnwritten = snapshot.index() + 1;
        unwrittenSnapshot = snapshot;
        restoring = true;
    }

    /** Whether a snapshot has replaced the log, but the write is not durable yet. */
    boolean restoring() {
        return restoring;
    }

    /** Returns the snapshot whose write has become durable since the last call, or null. */
    @Nullable
    SnapshotMeta takeRestored() {
        SnapshotMeta taken = restored;
        restored = null;
        return taken;
    }

    /**
     * Returns the next write, or null if there is nothing to write. A higher commit index alone does not cause a write.
     */
    @Nullable
    LogWrite takeWrite(HardState now, RaftLog log) {
        boolean ballot = now.term() != written.term() || now.vote() != written.vote();
        boolean entries = firstUnwritten <= log.lastIndex();
        SnapshotMeta snapshot = unwrittenSnapshot;
        if (!ballot && !entries && snapshot == null) {
            return null;
        }
        List<Entry> changed = entries ? log.slice(firstUnwritten, log.lastIndex(), Long.MAX_VALUE) : List.of();
        HardState hardState = now.equals(written) && snapshot == null ? null : now;
        if (outstanding.isEmpty()) {
            ticksWithoutProgress = 0;
        }
        long bytes = 0;
        for (Entry entry : changed) {
            bytes += entry.sizeBytes();
        }
        outstanding.add(new Outstanding(nextSeq, snapshot, log.lastIndex(), bytes));
        ticksWithoutProgress -= ticksFor(bytes);
        written = now;
        firstUnwritten = log.lastIndex() + 1;
        unwrittenSnapshot = null;
        return new LogWrite(nextSeq++, hardState, snapshot, changed);
    }

    /** This write and all before it are durable. Late and duplicate completions have no effect. */
    void persisted(long seq) {
        if (seq >= nextSeq) {
            throw new RaftInvariantException(
                    "write " + seq + " reported as durable, but the last write is " + (nextSeq - 1));
        }
        if (seq <= durableSeq) {
            return;
        }
        durableSeq = seq;
        while (!outstanding.isEmpty() && outstanding.getFirst().seq <= seq) {
            Outstanding done = outstanding.removeFirst();
            durableIndex = Math.max(durableIndex, done.through);
            if (done.snapshot != null) {
                restored = done.snapshot;
                restoring = false;
            }
        }
        ticksWithoutProgress = 0;
        for (Outstanding write : outstanding) {
            ticksWithoutProgress -= ticksFor(write.bytes);
        }
    }

    private static int ticksFor(long bytes) {
        return (int) (bytes / BYTES_PER_TICK);
    }

    void tick() {
        if (!outstanding.isEmpty()) {
            ticksWithoutProgress++;
        }
    }

    /**
     * Ticks since the disk last completed a write, while writes are pending. Negative while a large write is within its
     * time allowance.
     */
    int ticksWithoutProgress() {
        return ticksWithoutProgress;
    }

    /** Index up to which the current log is durable. */
    long durableIndex() {
        return durableIndex;
    }

    /** Highest write number known to be durable. */
    long durableSeq() {
        return durableSeq;
    }

    /** Write that makes the current term and vote durable. */
    long ballotSeq() {
        return ballotSeq;
    }

    /** Write that makes the current term, vote and log durable. */
    long logSeq() {
        return Math.max(ballotSeq, entrySeq);
    }
}
