package dev.rollcall.agent.member.etcd.common;

import dev.rollcall.agent.base.net.DecodeQueue;
import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.member.api.LeaseClock;
import dev.rollcall.agent.member.api.MemberRuntime;
import dev.rollcall.common.crowd.AdmissionQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Runs the {@link AdmissionQueue} of this member on its event loops, and tells the leader when agents wait. Any thread. */
public final class Admissions {
    private final AdmissionQueue queue = new AdmissionQueue();
    private final MemberRuntime runtime;
    private final LeaseClock leader;

    public Admissions(MemberRuntime runtime, LeaseClock leader) {
        this.runtime = runtime;
        this.leader = leader;
    }

    /**
     * Queues the caller, and returns the action that gives its place back.
     *
     * @param admitted runs on the current event loop
     */
    public Runnable enter(CallContext caller, Runnable admitted) {
        Executor loop = runtime.loop();
        Runnable admit = () -> loop.execute(admitted);
        if (queue.enter(caller.remote(), admit)) {
            tickLater();
        }
        return () -> queue.leave(caller.remote(), admit);
    }

    /** See {@link AdmissionQueue#called}. */
    public void called(CallContext caller) {
        queue.called(caller.remote());
    }

    private void tickLater() {
        long dueNanos = runtime.nanoTime() + TimeUnit.MILLISECONDS.toNanos(AdmissionQueue.TICK_MS);
        runtime.setTimer(AdmissionQueue.TICK_MS, id -> DecodeQueue.afterWaitingInput(() -> tick(dueNanos)));
    }

    private void tick(long dueNanos) {
        AdmissionQueue.Load load = queue.tick(TimeUnit.NANOSECONDS.toMillis(runtime.nanoTime() - dueNanos));
        if (load == AdmissionQueue.Load.LONG_WAIT) {
            leader.agentsWaiting();
        }
        if (load != AdmissionQueue.Load.NONE) {
            tickLater();
        }
    }

    /** Number of agents that wait. */
    public int waiting() {
        return queue.waiting();
    }

    /** Number of admissions so far. */
    public long admitted() {
        return queue.admissions();
    }
}
