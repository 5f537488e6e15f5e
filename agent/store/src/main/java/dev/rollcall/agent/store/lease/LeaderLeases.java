package dev.rollcall.agent.store.lease;

import dev.rollcall.agent.store.peer.message.LeaseRenewalBatch;
import dev.rollcall.agent.store.peer.message.LeaseRenewalBatch.Kind;
import dev.rollcall.agent.store.peer.message.LeaseRenewalBatch.Request;
import dev.rollcall.agent.store.peer.message.LeaseRenewalResult;
import dev.rollcall.agent.store.port.LeaseClock;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.lease.LeaseExpiry;
import dev.rollcall.storage.lease.Lessor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/**
 * The leader's lease clock, on the apply thread: counts lease time, renews leases, and proposes the removal of expired
 * ones. It starts when the no-op entry of the leader's term is applied; from then on no renewal by an earlier leader
 * can be missing.
 */
public final class LeaderLeases {
    /** A batch with a lease whose expiry is being committed. It is processed again after the next applied batch. */
    private record Deferred(LeaseRenewalBatch batch, Consumer<LeaseRenewalResult> responder) {}

    private final Lessor lessor;
    private final AgentLeases agents;
    private final ObjLongConsumer<byte[]> expirer;
    private Consumer<Map<Long, Boolean>> onNotices = notices -> {};
    private List<Deferred> deferred = new ArrayList<>();
    /** Term in which this member is leader, even before its no-op is applied; 0 if it is not. */
    private long term;

    /**
     * @param expirer proposes lease expiries for a term on the raft thread, which calls {@link #expiryNotProposed} if this
     *     member is no longer leader in that term
     */
    public LeaderLeases(Lessor lessor, ObjLongConsumer<byte[]> expirer) {
        this.lessor = lessor;
        this.agents = new AgentLeases(lessor);
        this.expirer = expirer;
    }

    public void leadership(SoftState now) {
        term = now.role() == Role.LEADER ? now.term() : 0;
        if (lessor.leading() && lessor.term() != term) {
            lessor.resign();
        }
    }

    /** Called for each applied entry with its term. */
    public void applied(long entryTerm) {
        if (entryTerm == term && !lessor.leading()) {
            lessor.becomeLeader(entryTerm);
        }
    }

    public void tick() {
        List<LeaseExpiry.Item> due = lessor.tick();
        if (!due.isEmpty()) {
            expirer.accept(new LeaseExpiry(due).encode(), lessor.term());
        }
        Map<Long, Boolean> notices = agents.takeNotices();
        if (!notices.isEmpty()) {
            onNotices.accept(notices);
        }
    }

    /** Sets the listener of the notices about missing agents, before the apply thread starts. */
    public void onNotices(Consumer<Map<Long, Boolean>> listener) {
        onNotices = listener;
    }

    public void expiryNotProposed() {
        lessor.expiryDone();
    }

    /**
     * Processes a batch, if this member is still leader in {@code provenTerm}. A ReadIndex round that began after the
     * batch arrived has confirmed its leadership. The responder sends the result to the requesting member.
     */
    void process(long provenTerm, LeaseRenewalBatch batch, Consumer<LeaseRenewalResult> responder) {
        if (!lessor.leading() || lessor.term() != provenTerm) {
            responder.accept(LeaseRenewalResult.notLeader(batch));
        } else if (!tryProcess(batch, responder)) {
            deferred.add(new Deferred(batch, responder));
        }
    }

    private boolean tryProcess(LeaseRenewalBatch batch, Consumer<LeaseRenewalResult> responder) {
        if (batch.requests().isEmpty()) {
            agents.waiting();
        }
        long[] seconds = new long[batch.requests().size()];
        for (int i = 0; i < seconds.length; i++) {
            Request request = batch.requests().get(i);
            boolean renews = request.kind() == Kind.RENEW;
            if (request.kind() == Kind.DISCONNECTED) {
                agents.disconnected(request.leaseId());
            } else if (request.kind() == Kind.MEMBER_GONE) {
                agents.memberGone(request.leaseId());
            }
            seconds[i] = renews ? lessor.renew(request.leaseId()) : remaining(request.leaseId());
            if (renews && seconds[i] == Lessor.EXPIRING) {
                return false;
            }
        }
        responder.accept(new LeaseRenewalResult(batch.batchId(), true, seconds));
        return true;
    }

    private long remaining(long leaseId) {
        OptionalLong ticks = lessor.remainingTicks(leaseId);
        return ticks.isPresent() ? Math.floorDiv(ticks.getAsLong(), Lessor.TICKS_PER_SECOND) : LeaseClock.UNKNOWN;
    }

    /** Processes deferred batches again, because the applied entries may have removed their leases. */
    public void afterApply() {
        if (!deferred.isEmpty()) {
            List<Deferred> retries = deferred;
            deferred = new ArrayList<>();
            retries.forEach(deferredBatch -> process(term, deferredBatch.batch(), deferredBatch.responder()));
        }
    }
}
