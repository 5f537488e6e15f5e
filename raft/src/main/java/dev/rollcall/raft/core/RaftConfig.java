package dev.rollcall.raft.core;

/**
 * Settings of one member. Times are in ticks, limits in bytes unless stated otherwise.
 *
 * @param id ID of this member, not 0
 * @param heartbeatTicks interval between heartbeats
 * @param electionTicksMin shortest election timeout. Also the time after which a leader without a quorum or with a
 *     stalled disk steps down, after which transfers and reads fail, and for which contact with a leader forbids votes
 * @param electionTicksMax longest election timeout; each timeout is drawn at random between the two
 * @param maxAppendBytes entries in one append message; a single larger entry is sent alone
 * @param maxInflightMessages append messages in flight to one follower (count)
 * @param maxInflightBytes entries in flight to one follower
 * @param maxUncommittedBytes uncommitted entries of a leader; further proposals get {@link ProposeResult#OVERLOADED}.
 *     Proposals of at most 1/128 of this limit may exceed it by a quarter
 * @param maxTailBytes recent entries kept in memory
 * @param maxApplyBytes entries delivered to the state machine but not yet applied
 * @param maxUndurableBytes committed entries that are not durable in the leader's own log; above that it steps down
 * @param maxPendingReads pending reads on this member (count); further reads fail at once
 */
public record RaftConfig(
        long id,
        int heartbeatTicks,
        int electionTicksMin,
        int electionTicksMax,
        int maxAppendBytes,
        int maxInflightMessages,
        long maxInflightBytes,
        long maxUncommittedBytes,
        long maxTailBytes,
        long maxApplyBytes,
        long maxUndurableBytes,
        int maxPendingReads) {

    public RaftConfig {
        if (id == 0) {
            throw new IllegalArgumentException("member ID must not be 0");
        }
        if (heartbeatTicks < 1 || electionTicksMin <= heartbeatTicks || electionTicksMax < electionTicksMin) {
            throw new IllegalArgumentException(
                    "0 < heartbeatTicks < electionTicksMin <= electionTicksMax is required, got " + heartbeatTicks
                            + ", " + electionTicksMin + ", " + electionTicksMax);
        }
        requirePositive("maxAppendBytes", maxAppendBytes);
        requirePositive("maxInflightMessages", maxInflightMessages);
        requirePositive("maxInflightBytes", maxInflightBytes);
        requirePositive("maxUncommittedBytes", maxUncommittedBytes);
        requirePositive("maxTailBytes", maxTailBytes);
        requirePositive("maxApplyBytes", maxApplyBytes);
        requirePositive("maxUndurableBytes", maxUndurableBytes);
        requirePositive("maxPendingReads", maxPendingReads);
    }

    private static void requirePositive(String limit, long value) {
        if (value < 1) {
            throw new IllegalArgumentException(limit + " must be positive, got " + value);
        }
    }

    /** Default settings, for a tick of 10 ms. */
    public static RaftConfig defaults(long id) {
        return new RaftConfig(id, 10, 100, 150, 256 << 10, 256, 8 << 20, 64 << 20, 32 << 20, 8 << 20, 64 << 20, 65_536);
    }

    /** Returns a copy with other times. */
    public RaftConfig withTicks(int heartbeat, int electionMin, int electionMax) {
        return new RaftConfig(
                id,
                heartbeat,
                electionMin,
                electionMax,
                maxAppendBytes,
                maxInflightMessages,
                maxInflightBytes,
                maxUncommittedBytes,
                maxTailBytes,
                maxApplyBytes,
                maxUndurableBytes,
                maxPendingReads);
    }

    /** Returns a copy with other limits for entries in memory. */
    public RaftConfig withMemory(long uncommittedBytes, long tailBytes, long applyBytes) {
        return new RaftConfig(
                id,
                heartbeatTicks,
                electionTicksMin,
                electionTicksMax,
                maxAppendBytes,
                maxInflightMessages,
                maxInflightBytes,
                uncommittedBytes,
                tailBytes,
                applyBytes,
                maxUndurableBytes,
                maxPendingReads);
    }
}
