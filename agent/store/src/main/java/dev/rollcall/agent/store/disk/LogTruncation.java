package dev.rollcall.agent.store.disk;

import dev.rollcall.agent.store.consensus.Consensus;
import dev.rollcall.agent.store.consensus.RaftComponent;
import dev.rollcall.agent.store.membership.MemberFiles;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.raft.core.RaftStatus;
import dev.rollcall.storage.sqlite.SqliteLog;
import dev.rollcall.storage.sqlite.SqliteSnapshots;
import dev.rollcall.storage.sqlite.SqliteState;
import java.util.concurrent.TimeUnit;

/**
 * Truncates the beginning of the log. Keeps every entry that is not yet durable in the state file, a number of entries
 * for members that are behind, and everything after a snapshot that is being sent. If the state file's own checkpoints
 * are too far apart, because little is written, it requests one. Runs on the raft thread, whatever the role.
 */
public final class LogTruncation implements RaftComponent {
    private static final long REQUEST_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final MemberConfig.Snapshots limits;
    private final SqliteLog log;
    private final MemberFiles files;
    private final Consensus consensus;
    private final SqliteSnapshots snapshots;
    private long lastThrough;
    private long lastBase;
    private long lastTruncateNanos;
    private long checkpointRequestedNanos = System.nanoTime() - REQUEST_INTERVAL_NANOS;

    public LogTruncation(
            MemberConfig.Snapshots limits, MemberFiles files, Consensus consensus, SqliteSnapshots snapshots) {
        this.limits = limits;
        this.log = files.log();
        this.files = files;
        this.consensus = consensus;
        this.snapshots = snapshots;
    }

    @Override
    public void onTimer(long nowNanos) {
        SqliteState state = files.file();
        RaftStatus status = consensus.driver().status();
        long safe = Math.min(state.checkpointedIndex(), status.log().applied());
        long wanted = Math.max(status.log().applied() - limits.catchUpEntries(), log.tailStart());
        boolean behind = status.log().applied() - safe >= limits.count() || log.tailStart() > safe;
        if (behind && state.flushedIndex() > safe && nowNanos - checkpointRequestedNanos >= REQUEST_INTERVAL_NANOS) {
            checkpointRequestedNanos = nowNanos;
            state.checkpointSoon();
        }
        long sent = Math.min(consensus.driver().truncatableThrough(), snapshots.retainedLogIndex());
        long through = Math.min(Math.min(safe, wanted), sent);
        if (through >= status.log().first() && isWorthTruncating(through, nowNanos)) {
            log.truncate(through);
        }
    }

    /**
     * Rows are deleted as a whole, so the last one often has to stay. Without this check an idle log writer would be
     * woken for it each time.
     */
    private boolean isWorthTruncating(long through, long nowNanos) {
        long base = log.base();
        boolean changed =
                through != lastThrough || base != lastBase || nowNanos - lastTruncateNanos >= REQUEST_INTERVAL_NANOS;
        if (changed) {
            lastThrough = through;
            lastBase = base;
            lastTruncateNanos = nowNanos;
        }
        return changed;
    }
}
