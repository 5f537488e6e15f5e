package dev.rollcall.agent.store.lease;

import dev.rollcall.agent.store.port.DiscoveryKeys;
import dev.rollcall.agent.store.port.OwnLeaseIds;
import dev.rollcall.registry.platform.pacing.Crowd;
import dev.rollcall.registry.platform.pacing.MissingAgents;
import dev.rollcall.registry.platform.pacing.ReturningAgents;
import dev.rollcall.storage.lease.LeaseHolders;
import dev.rollcall.storage.lease.Lessor;
import java.util.Map;

/** What the leader learns about agents from the leases of their instances, which {@link DiscoveryKeys} marks. On the apply thread. */
final class AgentLeases implements LeaseHolders {
    private final Lessor lessor;
    private ReturningAgents returning = new ReturningAgents(0, Crowd.NONE);
    private MissingAgents missing = new MissingAgents();

    AgentLeases(Lessor lessor) {
        this.lessor = lessor;
        lessor.reportTo(this);
    }

    private Crowd crowd() {
        return new Crowd(lessor.table().countMarked());
    }

    /** Notes that agents wait for a voter, which delays the expiry of instances. */
    void waiting() {
        returning.waiting(lessor.nowMs());
    }

    /** Notes that the holder of a lease has lost its connection to a member. */
    void disconnected(long leaseId) {
        addMissing(leaseId, leaseId);
    }

    /** Notes that the process of a member has ended, and with it the holder of its {@link OwnLeaseIds own leases}. */
    void memberGone(long memberId) {
        addMissing(OwnLeaseIds.first(memberId), OwnLeaseIds.last(memberId));
    }

    private void addMissing(long firstId, long lastId) {
        lessor.table().markedBetween(firstId, lastId).forEach(id -> missing.add(id, lessor.nowMs()));
    }

    /** See {@link MissingAgents#takeNotices}. */
    Map<Long, Boolean> takeNotices() {
        return missing.takeNotices(lessor.nowMs());
    }

    @Override
    public void elected() {
        returning = new ReturningAgents(lessor.nowMs(), crowd());
    }

    @Override
    public void resigned() {
        missing = new MissingAgents();
    }

    @Override
    public void renewed(long leaseId, long ttlMs, boolean inherited) {
        missing.renewed(leaseId);
        if (inherited) {
            returning.returned(lessor.nowMs(), ttlMs);
        }
    }

    @Override
    public void ended(long leaseId) {
        missing.ended(leaseId);
    }

    @Override
    public long earliestExpiryMs(long ttlMs) {
        return returning.earliestExpiryMs(lessor.nowMs(), ttlMs, crowd());
    }

    @Override
    public long patienceMs(long ttlMs, long lastIntervalMs) {
        return MissingAgents.overdueAfterMs(ttlMs, lastIntervalMs);
    }

    @Override
    public long overdue(long leaseId, long patienceMs) {
        boolean added = earliestExpiryMs(patienceMs) <= lessor.nowMs() && missing.add(leaseId, lessor.nowMs());
        return added ? patienceMs : MissingAgents.RETRY_MS;
    }
}
