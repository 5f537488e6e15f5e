package dev.rollcall.agent.store.port;

import io.vertx.core.Future;

/** Makes local reads linearizable (Raft dissertation, section 6.4). */
public interface ReadIndex {
    /**
     * Completes on the caller's event loop when this member has applied every write that was acknowledged before the
     * call. Waiting calls share one round. Fails with {@code TIMEOUT}, {@code LEADER_CHANGED} or {@code NO_LEADER}.
     */
    Future<Void> await(long timeoutMs);

    /** Like {@link #await}, for a read in the background. If those of different connections are frequent, it waits up to 50 ms for others. */
    Future<Void> awaitPeriodic(long timeoutMs, Object connection);
}
