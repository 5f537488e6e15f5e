package dev.rollcall.agent.member.api;

import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.sqlite.SnapshotCounts;

/** Receives events of a member, for metrics and logs. Called on the member's threads, must not block. */
public interface MemberEvents {
    /** A batch of log entries became durable with one fsync. */
    void logCommitted(long nanos);

    /** A batch of log entries was written. The time does not include the fsync. */
    default void logWritten(long nanos, long bytes) {}

    /** The state file was written. */
    void stateCommitted(long nanos);

    /** This member applied a command. A command that did not succeed changed nothing. */
    default void applied(CommandKind kind, boolean succeeded, long nanos) {}

    /** This member is leader and refused to promote a learner. */
    default void promotionRefused(String why) {}

    /** The apply thread deleted one part of the compacted revisions. */
    default void compactionStep(long nanos) {}

    /** A compaction has deleted all its revisions, in this time since the first part. */
    default void compacted(long nanos) {}

    /** A snapshot of the state was saved for a client. */
    default void copied(long nanos) {}

    /** The state file was defragmented. */
    default void defragmented(long nanos) {}

    /** Round-trip time of a probe to this peer. */
    default void roundTrip(long peer, long nanos) {}

    /** The transfer of a snapshot to or from this peer began. */
    default void snapshotBegan(SnapshotCounts.Step step, long peer) {}

    /**
     * The transfer of a snapshot to or from this peer ended.
     *
     * @param complete false if it failed
     */
    default void snapshotEnded(SnapshotCounts.Step step, long peer, boolean complete, long nanos) {}

    /** The leader changed, or is unknown now. */
    void leaderChanged(SoftState now);

    /** This member receives no more entries, because it was removed or replaced. {@link #mustLeave} follows. */
    default void excluded() {}

    /**
     * This member was removed from its cluster or replaced: the process must end.
     *
     * @param why one line for the operator
     */
    void mustLeave(String why);
}
