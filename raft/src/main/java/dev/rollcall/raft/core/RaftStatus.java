package dev.rollcall.raft.core;

import java.util.List;

/**
 * Status of one member, for metrics and diagnostics.
 *
 * @param id ID of this member
 * @param softState term, leader and role
 * @param log indices of the local log
 * @param membership configuration in effect
 * @param transferTarget target of the leadership transfer in progress, 0 if none
 * @param followers the leader's view of all other members, by ID; empty unless this member is the leader
 */
public record RaftStatus(
        long id,
        SoftState softState,
        LogIndices log,
        Membership membership,
        long transferTarget,
        List<Follower> followers) {

    /** Highest index known to be committed. */
    public long commit() {
        return log.commit();
    }

    /** Index of the last entry. */
    public long lastIndex() {
        return log.last();
    }

    /**
     * Indices of a member's log.
     *
     * @param first index of the first entry in the log
     * @param commit highest index known to be committed
     * @param applied highest index reported as applied
     * @param last index of the last entry
     * @param durable index up to which the local log is durable
     */
    public record LogIndices(long first, long commit, long applied, long last, long durable) {}

    /**
     * @param id ID of the follower
     * @param state how entries are sent to it
     * @param match index up to which its durable log is known to match the leader's
     * @param next index of the next entry to send
     * @param inflightMessages append messages in flight
     * @param inflightBytes size of the entries in flight
     * @param recentlyActive whether it sent a message within the shortest election timeout
     */
    public record Follower(
            long id,
            ProgressState state,
            long match,
            long next,
            int inflightMessages,
            long inflightBytes,
            boolean recentlyActive) {}
}
