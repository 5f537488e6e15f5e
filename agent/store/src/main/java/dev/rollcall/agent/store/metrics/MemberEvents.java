package dev.rollcall.agent.store.metrics;

import dev.rollcall.raft.core.SoftState;
import dev.rollcall.registry.platform.metrics.Counter;
import dev.rollcall.registry.platform.metrics.Gauge;
import dev.rollcall.registry.platform.metrics.Histogram;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.sqlite.SnapshotCounts;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;

/**
 * Records the events of a member in metrics with etcd's names. A subclass handles the removal of the member.
 * Called on the member's threads, must not block.
 */
public abstract class MemberEvents {
    /** Weight of the latest sample in a moving average. */
    private static final double WEIGHT = 0.1;

    private final Metrics metrics;
    private final BooleanSupplier leader;
    /** Average duration of the latest fsyncs of the Raft log. The histogram contains all since the start. */
    private volatile double recentWalSeconds;
    /** Bytes written to the log, exported as a gauge like in etcd. */
    private final LongAdder walBytes = new LongAdder();

    private final Histogram wal;
    private final Histogram walWrites;
    private final Histogram state;
    private final Histogram copies;
    private final Histogram defragmentations;
    private final AppliedCommands commands;
    private final Histogram compactionPauses;
    private final Histogram compactions;
    private final Gauge lastCompaction;
    private final Counter promotions;
    private final Counter leaders;
    private final LongFunction<Histogram> roundTrips;
    private final SnapshotTransfers sent;
    private final SnapshotTransfers received;

    /** @param leader whether this member is the leader */
    protected MemberEvents(Metrics metrics, BooleanSupplier leader) {
        this.metrics = metrics;
        this.leader = leader;
        wal = metrics.histogram(
                "etcd_disk_wal_fsync_duration_seconds", "Duration of an fsync of the Raft log.", 0.001, 14);
        walWrites = metrics.histogram(
                "etcd_disk_wal_write_duration_seconds",
                "Duration of a write to the Raft log, without fsync.",
                0.001,
                14);
        state = metrics.histogram(
                "etcd_disk_backend_commit_duration_seconds", "Duration of a commit to the state file.", 0.001, 14);
        copies = metrics.histogram(
                "etcd_disk_backend_snapshot_duration_seconds", "Duration of a copy of the state file.", 0.01, 17);
        defragmentations = metrics.histogram(
                "etcd_disk_backend_defrag_duration_seconds",
                "Duration of a defragmentation of the state file.",
                0.1,
                13);
        commands = new AppliedCommands(metrics);
        compactionPauses = metrics.histogram(
                "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds",
                "Milliseconds that one step of a compaction blocked other changes.",
                1,
                13);
        compactions = metrics.histogram(
                "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
                "Milliseconds until a compaction had deleted all superseded revisions.",
                100,
                14);
        lastCompaction = metrics.gauge(
                "etcd_debugging_mvcc_db_compaction_last",
                "Time of the last completed compaction in seconds since 1970; 0 if there was none since the start.");
        promotions = metrics.counter(
                "etcd_server_learner_promote_successes", "Learners promoted while this member was the leader.");
        leaders = metrics.counter("etcd_server_leader_changes_seen_total", "Leader changes observed by this member.");
        roundTrips = metrics.histograms(
                "etcd_network_peer_round_trip_time_seconds", "Round-trip time to each peer.", 0.0001, 16, "To");
        sent = new SnapshotTransfers(metrics, "send", "To");
        received = new SnapshotTransfers(metrics, "receive", "From");
        metrics.gauge("rollcall_wal_fsync_recent_seconds", () -> recentWalSeconds)
                .help("Average duration of the latest fsyncs of the Raft log.");
        metrics.gauge("etcd_disk_wal_write_bytes_total", walBytes::sum)
                .help("Bytes of the entries written to the Raft log.");
    }

    /** A batch of log entries became durable with one fsync. */
    public void logCommitted(long nanos) {
        wal.recordNanos(nanos);
        double before = recentWalSeconds; // only the log writer changes it
        recentWalSeconds = before + WEIGHT * (nanos / 1e9 - before);
    }

    /** A batch of log entries was written. The time does not include the fsync. */
    public void logWritten(long nanos, long bytes) {
        walWrites.recordNanos(nanos);
        walBytes.add(bytes);
    }

    /** The state file was written. */
    public void stateCommitted(long nanos) {
        state.recordNanos(nanos);
    }

    /** This member applied a command. A command that did not succeed changed nothing. */
    public void applied(CommandKind kind, boolean succeeded, long nanos) {
        commands.record(kind, succeeded, nanos);
        if (kind == CommandKind.MEMBER_PROMOTE && succeeded && leader.getAsBoolean()) {
            promotions.increment();
        }
    }

    /** This member is leader and refused to promote a learner. */
    public void promotionRefused(String reason) {
        String help = "Promotions rejected while this member was the leader.";
        metrics.counter("etcd_server_learner_promote_failures", help, "Reason", reason)
                .increment();
    }

    /** The apply thread deleted one part of the compacted revisions. */
    public void compactionStep(long nanos) {
        compactionPauses.record((double) TimeUnit.NANOSECONDS.toMillis(nanos));
    }

    /** A compaction has deleted all its revisions, in this time since the first part. */
    public void compacted(long nanos) {
        compactions.record((double) TimeUnit.NANOSECONDS.toMillis(nanos));
        lastCompaction.set((double) TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis()));
    }

    /** A snapshot of the state was saved for a client. */
    public void copied(long nanos) {
        copies.recordNanos(nanos);
    }

    /** The state file was defragmented. */
    public void defragmented(long nanos) {
        defragmentations.recordNanos(nanos);
    }

    /** Round-trip time of a probe to this peer. */
    public void roundTrip(long peer, long nanos) {
        roundTrips.apply(peer).recordNanos(nanos);
    }

    /** The transfer of a snapshot to or from this peer began. */
    public void snapshotBegan(SnapshotCounts.Step step, long peer) {
        (step == SnapshotCounts.Step.SEND ? sent : received).began(peer);
    }

    /**
     * The transfer of a snapshot to or from this peer ended.
     *
     * @param complete false if it failed
     */
    public void snapshotEnded(SnapshotCounts.Step step, long peer, boolean complete, long nanos) {
        (step == SnapshotCounts.Step.SEND ? sent : received).ended(peer, complete, nanos);
    }

    /** The leader changed, or is unknown now. */
    public void leaderChanged(SoftState now) {
        leaders.increment();
    }

    /** This member receives no more entries, because it was removed or replaced. {@link #mustLeave} follows. */
    public void excluded() {}

    /**
     * This member was removed from its cluster or replaced: the process must end.
     *
     * @param why one line for the operator
     */
    public abstract void mustLeave(String why);
}
