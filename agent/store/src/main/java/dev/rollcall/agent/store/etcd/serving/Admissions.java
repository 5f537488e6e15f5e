package dev.rollcall.agent.store.etcd.serving;

import dev.rollcall.agent.store.port.LeaseClock;
import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.net.DecodeQueue;
import dev.rollcall.registry.platform.pacing.AdmissionQueue;
import dev.rollcall.registry.platform.pacing.AdmissionTicks;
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
            AdmissionTicks.start(queue, new Voter());
        }
        return () -> queue.leave(caller.remote(), admit);
    }

    /** See {@link AdmissionQueue#called}. */
    public void called(CallContext caller) {
        queue.called(caller.remote());
    }

    private final class Voter implements AdmissionTicks.Voter {
        @Override
        public long nowMs() {
            return TimeUnit.NANOSECONDS.toMillis(runtime.nanoTime());
        }

        @Override
        public void after(long delayMs, Runnable task) {
            runtime.setTimer(delayMs, id -> task.run());
        }

        @Override
        public void afterWaitingCalls(Runnable task) {
            DecodeQueue.afterWaitingInput(task);
        }

        @Override
        public void agentsWaiting() {
            leader.agentsWaiting();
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
