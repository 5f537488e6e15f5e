package dev.rollcall.agent.store.consensus;

import dev.rollcall.raft.core.SoftState;

/** A component that runs on the raft thread. */
public interface RaftComponent {
    /** Called when the leader, the term or this member's role has changed. */
    default void leadership(SoftState now) {}

    /** Called when a snapshot has replaced this member's state. The outcome of earlier entries is no longer known. */
    default void restored() {}

    /** Called after each batch of tasks. Proposals made here are part of the next flush. */
    default void beforeFlush() {}

    /** Called about every 50 ms, for deadlines and retries. */
    void onTimer(long nowNanos);
}
