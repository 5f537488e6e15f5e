package dev.rollcall.agent.member.api;

import dev.rollcall.agent.member.metrics.MemberEvents;
import dev.rollcall.agent.metrics.Metrics;

/** Records the events of a member in metrics that the test does not read. */
public final class NoMemberEvents extends MemberEvents {
    public NoMemberEvents() {
        super(new Metrics(), () -> false);
    }

    @Override
    public void mustLeave(String why) {}
}
