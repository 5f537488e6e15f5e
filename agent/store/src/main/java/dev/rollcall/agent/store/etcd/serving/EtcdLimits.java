package dev.rollcall.agent.store.etcd.serving;

/**
 * Limits for clients of a member. Requests above a limit get a typed error or are delayed by flow control.
 *
 * @param maxTxnOps limit of operations in each part of a transaction
 * @param maxRequestBytes size limit of a write
 * @param requestTimeoutMs time limit of a call without an earlier deadline
 * @param applyBacklogEntries limit of committed but unapplied entries; above it writes are refused
 * @param pendingReads limit of running and queued heavy reads
 * @param readResponseBytes memory limit for responses of heavy reads while they are built
 * @param pendingResponses limit of responses on one stream that wait for a slow client (for keep-alives, also for the
 *     leader); above it the stream is ended
 * @param streamBytes memory limit for the watchers and pending renewals of all streams
 * @param leaderlessMs time without a leader after which a stream that requires one is ended
 * @param watch limits of watches
 */
public record EtcdLimits(
        int maxTxnOps,
        int maxRequestBytes,
        long requestTimeoutMs,
        int applyBacklogEntries,
        int pendingReads,
        long readResponseBytes,
        int pendingResponses,
        long streamBytes,
        long leaderlessMs,
        Watch watch) {
    private static final int MIB = 1 << 20;

    /** The same values as in etcd where etcd has the limit. */
    public static final EtcdLimits DEFAULT =
            new EtcdLimits(128, MIB * 3 / 2, 7_000, 100_000, 1_000, 64 * MIB, 10_000, 64 * MIB, 3_000, Watch.DEFAULT);

    /**
     * Limits of watches.
     *
     * @param progressIntervalMs idle time after which a watcher with progress_notify receives the current revision. Up
     *     to a tenth is added at random, so that streams do not all respond at once.
     * @param responseBytes size above which the events for a watcher are split into several responses
     * @param stepRevisions limit of revisions processed before other tasks of the event loop run
     * @param watchersPerStream limit of watchers on one stream
     */
    public record Watch(long progressIntervalMs, int responseBytes, int stepRevisions, int watchersPerStream) {
        /** The same values as in etcd where etcd has the limit. */
        public static final Watch DEFAULT = new Watch(600_000, 2 * MIB, 1_000, 100_000);
    }

    /**
     * Time without a leader during which new streams that require one are still accepted. {@link #leaderlessMs} is three
     * election timeouts, as in etcd, whose followers need up to two to notice that the leader is gone.
     */
    public long electionGraceMs() {
        return leaderlessMs / 3 * 2;
    }

    /** Time limit in milliseconds of a call with this deadline, 0 for none. */
    public long timeoutMs(long callerTimeoutMs) {
        return callerTimeoutMs > 0 ? Math.min(callerTimeoutMs, requestTimeoutMs) : requestTimeoutMs;
    }
}
