package dev.rollcall.agent.store.port;

import dev.rollcall.agent.store.metrics.MemberEvents;
import dev.rollcall.registry.platform.metrics.Metrics;

/** Records the events of a member in metrics that the test does not read. */
public final class NoMemberEvents extends MemberEvents {
    public NoMemberEvents() {
        super(new Metrics(), () -> false);
    }

    @Override
    public void mustLeave(String why) {}
}
