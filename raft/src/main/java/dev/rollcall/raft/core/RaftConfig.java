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
        return toBuilder()
                .heartbeatTicks(heartbeat)
                .electionTicksMin(electionMin)
                .electionTicksMax(electionMax)
                .build();
    }

    /** Returns a copy with other limits for append messages. */
    public RaftConfig withFlow(int appendBytes, int inflightMessages, long inflightBytes) {
        return toBuilder()
                .maxAppendBytes(appendBytes)
                .maxInflightMessages(inflightMessages)
                .maxInflightBytes(inflightBytes)
                .build();
    }

    /** Returns a copy with other limits for entries in memory. */
    public RaftConfig withMemory(long uncommittedBytes, long tailBytes, long applyBytes) {
        return toBuilder()
                .maxUncommittedBytes(uncommittedBytes)
                .maxTailBytes(tailBytes)
                .maxApplyBytes(applyBytes)
                .build();
    }

    /** Returns a builder with these values. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Creates a configuration. The methods set the components of the same name. */
    public static final class Builder {
        private long id;
        private int heartbeatTicks;
        private int electionTicksMin;
        private int electionTicksMax;
        private int maxAppendBytes;
        private int maxInflightMessages;
        private long maxInflightBytes;
        private long maxUncommittedBytes;
        private long maxTailBytes;
        private long maxApplyBytes;
        private long maxUndurableBytes;
        private int maxPendingReads;

        private Builder(RaftConfig from) {
            id = from.id;
            heartbeatTicks = from.heartbeatTicks;
            electionTicksMin = from.electionTicksMin;
            electionTicksMax = from.electionTicksMax;
            maxAppendBytes = from.maxAppendBytes;
            maxInflightMessages = from.maxInflightMessages;
            maxInflightBytes = from.maxInflightBytes;
            maxUncommittedBytes = from.maxUncommittedBytes;
            maxTailBytes = from.maxTailBytes;
            maxApplyBytes = from.maxApplyBytes;
            maxUndurableBytes = from.maxUndurableBytes;
            maxPendingReads = from.maxPendingReads;
        }

        public Builder id(long value) {
            id = value;
            return this;
        }

        public Builder heartbeatTicks(int value) {
            heartbeatTicks = value;
            return this;
        }

        public Builder electionTicksMin(int value) {
            electionTicksMin = value;
            return this;
        }

        public Builder electionTicksMax(int value) {
            electionTicksMax = value;
            return this;
        }

        public Builder maxAppendBytes(int value) {
            maxAppendBytes = value;
            return this;
        }

        public Builder maxInflightMessages(int value) {
            maxInflightMessages = value;
            return this;
        }

        public Builder maxInflightBytes(long value) {
            maxInflightBytes = value;
            return this;
        }

        public Builder maxUncommittedBytes(long value) {
            maxUncommittedBytes = value;
            return this;
        }

        public Builder maxTailBytes(long value) {
            maxTailBytes = value;
            return this;
        }

        public Builder maxApplyBytes(long value) {
            maxApplyBytes = value;
            return this;
        }

        public Builder maxUndurableBytes(long value) {
            maxUndurableBytes = value;
            return this;
        }

        public Builder maxPendingReads(int value) {
            maxPendingReads = value;
            return this;
        }

        /** Creates the record; throws {@link IllegalArgumentException} for invalid values. */
        public RaftConfig build() {
            return new RaftConfig(
                    id,
                    heartbeatTicks,
                    electionTicksMin,
                    electionTicksMax,
                    maxAppendBytes,
                    maxInflightMessages,
                    maxInflightBytes,
                    maxUncommittedBytes,
                    maxTailBytes,
                    maxApplyBytes,
                    maxUndurableBytes,
                    maxPendingReads);
        }
    }
}
