package dev.rollcall.agent.member.api;

import dev.rollcall.raft.core.SoftState;

/** Ignores the events of a member. */
public final class NoMemberEvents implements MemberEvents {
    @Override
    public void logCommitted(long nanos) {}

    @Override
    public void stateCommitted(long nanos) {}

    @Override
    public void leaderChanged(SoftState now) {}

    @Override
    public void mustLeave(String why) {}
}
