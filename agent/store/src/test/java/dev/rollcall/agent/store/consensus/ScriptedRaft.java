package dev.rollcall.agent.store.consensus;

import dev.rollcall.raft.core.ProposeResult;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.apply.Command;
import java.util.ArrayList;
import java.util.List;

/** A raft thread for tests: runs posted tasks at once and records ReadIndex rounds. */
public final class ScriptedRaft implements RaftPort {
    final List<Long> rounds = new ArrayList<>();
    SoftState soft = new SoftState(3, 2, Role.FOLLOWER);

    boolean awaitsHeartbeat;

    @Override
    public boolean awaitsHeartbeat() {
        return awaitsHeartbeat;
    }

    @Override
    public long commitIndex() {
        return 9;
    }

    @Override
    public void post(Runnable task) {
        task.run();
    }

    @Override
    public SoftState softState() {
        return soft;
    }

    @Override
    public ProposeResult propose(byte[] command) {
        return ProposeResult.NOT_LEADER;
    }

    @Override
    public ProposalResult proposeChange(Command command) {
        return ProposalResult.RETRY;
    }

    @Override
    public void readIndex(long id) {
        rounds.add(id);
    }
}
