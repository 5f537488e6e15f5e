package dev.rollcall.agent.store.consensus;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * Collects the proposals of concurrent clients on the leader, so that they share one round of replication (Ongaro's
 * dissertation, section 10.2.2). A round costs each member an fsync, messages and thread switches, whatever its size.
 *
 * <p>A batch starts when the previous one is committed and three quarters of the recently active clients have a
 * proposal in it, when it is full, or after {@link #DELAY_MAX_MS}. Proposals of a few clients are not delayed.
 * Times are nanoseconds of any one clock. Raft thread only.
 */
final class ProposalBatcher {
    /** Up to this many concurrent proposals start at once. */
    static final int FEW_PROPOSALS = 4;

    static final int PROPOSALS_MAX = 64;
    static final int BYTES_MAX = 64 << 10;
    static final long DELAY_MAX_MS = 3;

    private static final long DELAY_MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(DELAY_MAX_MS);
    /** After this time without a proposal, the earlier clients no longer count as active. */
    private static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private final Runnable startTimer;
    private long waitingBytes;
    private boolean delayed;
    private long deadlineNanos;
    /** Most proposals that were waiting or uncommitted at the same time, since the previous batch started. */
    private long concurrency;
    /** When there last were proposals that were waiting or uncommitted. */
    private long activeNanos;

    /** @param startTimer makes the raft thread call {@link #runIfDue} after {@link #DELAY_MAX_MS} */
    ProposalBatcher(Runnable startTimer) {
        this.startTimer = startTimer;
    }

    /** Adds a task that proposes a command. {@link #runIfDue} or {@link #run} must follow. */
    void add(Runnable proposal, int sizeBytes) {
        waiting.add(proposal);
        waitingBytes += sizeBytes;
    }

    /**
     * Runs the waiting tasks if their batch is due.
     *
     * @param uncommitted number of entries in the leader's log above its commit index
     */
    void runIfDue(long uncommitted, long nowNanos) {
        long pending = uncommitted + waiting.size();
        if (pending == 0) {
            return;
        }
        boolean loadEnded = !delayed && nowNanos - activeNanos > IDLE_NANOS;
        concurrency = loadEnded ? pending : Math.max(concurrency, pending);
        activeNanos = nowNanos;
        if (waiting.isEmpty()) {
            return;
        }
        if (isComplete(uncommitted) || (delayed && nowNanos - deadlineNanos >= 0)) {
            run();
            concurrency = pending;
        } else if (!delayed) {
            delayed = true;
            deadlineNanos = nowNanos + DELAY_MAX_NANOS;
            startTimer.run();
        }
    }

    private boolean isComplete(long uncommitted) {
        return concurrency <= FEW_PROPOSALS
                || waiting.size() >= PROPOSALS_MAX
                || waitingBytes >= BYTES_MAX
                || (uncommitted == 0 && waiting.size() >= concurrency * 3 / 4);
    }

    /** Runs the waiting tasks in their order. */
    void run() {
        delayed = false;
        waitingBytes = 0;
        while (!waiting.isEmpty()) {
            waiting.remove().run();
        }
    }
}
