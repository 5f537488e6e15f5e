package dev.rollcall.agent.member.api;

import dev.rollcall.agent.member.metrics.MemberEvents;
import dev.rollcall.agent.metrics.Metrics;

/** Records the events of a member where nobody reads them. */
public final class NoMemberEvents extends MemberEvents {
    public NoMemberEvents() {
        super(new Metrics(), () -> false);
    }

    @Override
    public void mustLeave(String why) {}
}
