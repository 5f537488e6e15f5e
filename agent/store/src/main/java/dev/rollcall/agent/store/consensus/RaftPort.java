package dev.rollcall.agent.store.consensus;

import dev.rollcall.raft.core.ProposeResult;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.apply.Command;

/** Access to the raft thread for proposals and linearizable reads. */
public interface RaftPort {
    /** Runs the task on the raft thread. Any thread. */
    void post(Runnable task);

    /** Runs a task that proposes a command on the raft thread. It may wait for other proposals. Any thread. */
    default void postProposal(Runnable task, int sizeBytes) {
        post(task);
    }

    /** Term, leader and role after the last input. Raft thread only. */
    SoftState softState();

    /** Whether this member leads others, and its next flush has no heartbeats that a ReadIndex round could share. Raft thread only. */
    default boolean awaitsHeartbeat() {
        return false;
    }

    /** The commit index after the last flush. Raft thread only. */
    long commitIndex();

    /** Proposes one command. Raft thread only. */
    ProposeResult propose(byte[] command);

    /** Proposes a command together with the membership change that belongs to it. Raft thread only. */
    ProposalResult proposeChange(Command command);

    /** Starts a ReadIndex round with this id. Raft thread only. */
    void readIndex(long id);
}
