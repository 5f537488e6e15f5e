package dev.rollcall.registry.platform.pacing;

/**
 * Ticks an {@link AdmissionQueue} while agents are in it, and tells the leader when they wait: for a slot, or behind the calls that
 * the voter has not got to. Confined to the thread that starts it.
 */
public final class AdmissionTicks {
    /** A call that waits this long for the voter is reported, although it has not ended yet. */
    private static final long OVERDUE_MS = 1_000;

    private final AdmissionQueue queue;
    private final Voter voter;
    private long ticks;

    /** The voter that has the queue. */
    public interface Voter {
        long nowMs();

        /** Runs a task after a delay, ahead of the calls that wait. */
        void after(long delayMs, Runnable task);

        /** Runs a task when a call that arrives now would be served. */
        void afterWaitingCalls(Runnable task);

        /** See {@link ReturningAgents#waiting}. */
        void agentsWaiting();
    }

    private AdmissionTicks(AdmissionQueue queue, Voter voter) {
        this.queue = queue;
        this.voter = voter;
    }

    /** Call it when {@link AdmissionQueue#enter} says so. The ticks end by themselves. */
    public static void start(AdmissionQueue queue, Voter voter) {
        new AdmissionTicks(queue, voter).tickLater();
    }

    private void tickLater() {
        long dueMs = voter.nowMs() + AdmissionQueue.TICK_MS;
        voter.after(AdmissionQueue.TICK_MS, () -> {
            reportIfOverdue(ticks);
            voter.afterWaitingCalls(() -> tick(dueMs));
        });
    }

    private void reportIfOverdue(long tick) {
        voter.after(OVERDUE_MS, () -> {
            if (ticks == tick) {
                voter.agentsWaiting();
                reportIfOverdue(tick);
            }
        });
    }

    private void tick(long dueMs) {
        ticks++;
        AdmissionQueue.Load load = queue.tick(voter.nowMs() - dueMs);
        if (load == AdmissionQueue.Load.LONG_WAIT) {
            voter.agentsWaiting();
        }
        if (load != AdmissionQueue.Load.NONE) {
            tickLater();
        }
    }
}
