package dev.rollcall.raft.testcluster;

import dev.rollcall.raft.core.RaftConfig;

/** Copies a configuration with other values. The methods set the components of the same name. */
public final class RaftConfigBuilder {
    private final long id;
    private final int heartbeatTicks;
    private final int electionTicksMin;
    private final int electionTicksMax;
    private int maxAppendBytes;
    private int maxInflightMessages;
    private long maxInflightBytes;
    private long maxUncommittedBytes;
    private long maxTailBytes;
    private long maxApplyBytes;
    private long maxUndurableBytes;
    private int maxPendingReads;

    public RaftConfigBuilder(RaftConfig from) {
        id = from.id();
        heartbeatTicks = from.heartbeatTicks();
        electionTicksMin = from.electionTicksMin();
        electionTicksMax = from.electionTicksMax();
        maxAppendBytes = from.maxAppendBytes();
        maxInflightMessages = from.maxInflightMessages();
        maxInflightBytes = from.maxInflightBytes();
        maxUncommittedBytes = from.maxUncommittedBytes();
        maxTailBytes = from.maxTailBytes();
        maxApplyBytes = from.maxApplyBytes();
        maxUndurableBytes = from.maxUndurableBytes();
        maxPendingReads = from.maxPendingReads();
    }

    public RaftConfigBuilder maxAppendBytes(int value) {
        maxAppendBytes = value;
        return this;
    }

    public RaftConfigBuilder maxInflightMessages(int value) {
        maxInflightMessages = value;
        return this;
    }

    public RaftConfigBuilder maxInflightBytes(long value) {
        maxInflightBytes = value;
        return this;
    }

    public RaftConfigBuilder maxUncommittedBytes(long value) {
        maxUncommittedBytes = value;
        return this;
    }

    public RaftConfigBuilder maxTailBytes(long value) {
        maxTailBytes = value;
        return this;
    }

    public RaftConfigBuilder maxApplyBytes(long value) {
        maxApplyBytes = value;
        return this;
    }

    public RaftConfigBuilder maxUndurableBytes(long value) {
        maxUndurableBytes = value;
        return this;
    }

    public RaftConfigBuilder maxPendingReads(int value) {
        maxPendingReads = value;
        return this;
    }

    /** Returns a copy with other limits for append messages. */
    public static RaftConfig withFlow(RaftConfig config, int appendBytes, int inflightMessages, long inflightBytes) {
        return new RaftConfigBuilder(config)
                .maxAppendBytes(appendBytes)
                .maxInflightMessages(inflightMessages)
                .maxInflightBytes(inflightBytes)
                .build();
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
