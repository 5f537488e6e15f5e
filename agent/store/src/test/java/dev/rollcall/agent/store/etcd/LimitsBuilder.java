package dev.rollcall.agent.store.etcd;

import dev.rollcall.agent.store.etcd.serving.EtcdLimits;

/** Creates limits that differ from the defaults. The methods set the components of the same name. */
public final class LimitsBuilder {
    private int maxRequestBytes;
    private long requestTimeoutMs;
    private int pendingReads;
    private long readResponseBytes;
    private int pendingResponses;
    private long streamBytes;
    private long leaderlessMs;
    private EtcdLimits.Watch watch;

    public LimitsBuilder() {
        EtcdLimits from = EtcdLimits.DEFAULT;
        maxRequestBytes = from.maxRequestBytes();
        requestTimeoutMs = from.requestTimeoutMs();
        pendingReads = from.pendingReads();
        readResponseBytes = from.readResponseBytes();
        pendingResponses = from.pendingResponses();
        streamBytes = from.streamBytes();
        leaderlessMs = from.leaderlessMs();
        watch = from.watch();
    }

    public LimitsBuilder maxRequestBytes(int value) {
        maxRequestBytes = value;
        return this;
    }

    public LimitsBuilder requestTimeoutMs(long value) {
        requestTimeoutMs = value;
        return this;
    }

    public LimitsBuilder pendingReads(int value) {
        pendingReads = value;
        return this;
    }

    public LimitsBuilder readResponseBytes(long value) {
        readResponseBytes = value;
        return this;
    }

    public LimitsBuilder pendingResponses(int value) {
        pendingResponses = value;
        return this;
    }

    public LimitsBuilder streamBytes(long value) {
        streamBytes = value;
        return this;
    }

    public LimitsBuilder leaderlessMs(long value) {
        leaderlessMs = value;
        return this;
    }

    public LimitsBuilder watch(EtcdLimits.Watch value) {
        watch = value;
        return this;
    }

    /** Creates the record. */
    public EtcdLimits build() {
        return new EtcdLimits(
                EtcdLimits.DEFAULT.maxTxnOps(),
                maxRequestBytes,
                requestTimeoutMs,
                EtcdLimits.DEFAULT.applyBacklogEntries(),
                pendingReads,
                readResponseBytes,
                pendingResponses,
                streamBytes,
                leaderlessMs,
                watch);
    }
}
