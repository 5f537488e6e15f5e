package dev.rollcall.agent.member.api;

import dev.rollcall.agent.base.metrics.Metrics;
import dev.rollcall.agent.member.metrics.MemberEvents;

/** Records the events of a member in metrics that the test does not read. */
public final class NoMemberEvents extends MemberEvents {
    public NoMemberEvents() {
        super(new Metrics(), () -> false);
    }

    @Override
    public void mustLeave(String why) {}
}
