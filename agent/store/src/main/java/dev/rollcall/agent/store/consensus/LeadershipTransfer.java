package dev.rollcall.agent.store.consensus;

import dev.rollcall.agent.store.port.LeaderMover;
import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.member.MemberTable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Leadership transfers in progress and their callers. Runs on the raft thread, except {@link #moveLeader}. */
public final class LeadershipTransfer implements LeaderMover, RaftComponent {
    private record PendingTransfer(
            long target, long deadlineNanos, @Nullable Executor loop, Promise<Void> promise) {}

    private final long self;
    private final MemberRuntime runtime;
    private final long requestTimeoutMs;
    private final Consensus consensus;
    private final MemberTable members;
    private final CompletionBatch responses = new CompletionBatch();
    private List<PendingTransfer> pending = new ArrayList<>();

    public LeadershipTransfer(
            MemberRuntime runtime, long self, long requestTimeoutMs, Consensus consensus, MemberTable members) {
        this.self = self;
        this.runtime = runtime;
        this.requestTimeoutMs = requestTimeoutMs;
        this.consensus = consensus;
        this.members = members;
    }

    @Override
    public Future<Void> moveLeader(long target, long timeoutMs) {
        long wait = timeoutMs <= 0 ? requestTimeoutMs : Math.min(timeoutMs, requestTimeoutMs);
        long deadlineNanos = runtime.nanoTime() + TimeUnit.MILLISECONDS.toNanos(wait);
        PendingTransfer call = new PendingTransfer(target, deadlineNanos, runtime.callerLoop(), Promise.promise());
        consensus.post(() -> begin(call));
        return call.promise().future();
    }

    private void begin(PendingTransfer call) {
        MemberRow row = members.get(call.target());
        if (consensus.softState().role() != Role.LEADER) {
            fail(call, EtcdError.NOT_LEADER);
        } else if (row == null || !row.role().votes()) {
            fail(call, EtcdError.BAD_LEADER_TRANSFEREE);
        } else if (call.target() == self) {
            succeed(call);
        } else {
            consensus.driver().transferLeadership(call.target());
            pending.add(call);
        }
    }

    @Override
    public void leadership(SoftState now) {
        completeTransfers(runtime.nanoTime());
    }

    @Override
    public void onTimer(long nowNanos) {
        completeTransfers(nowNanos);
    }

    private void completeTransfers(long nowNanos) {
        if (pending.isEmpty()) {
            return;
        }
        SoftState now = consensus.softState();
        boolean aborted =
                now.role() == Role.LEADER && consensus.driver().status().transferTarget() == 0;
        List<PendingTransfer> rest = new ArrayList<>();
        for (PendingTransfer call : pending) {
            if (now.leader() == call.target()) {
                succeed(call);
            } else if (aborted || call.deadlineNanos() - nowNanos <= 0) {
                fail(call, EtcdError.TIMEOUT_LEADER_TRANSFER);
            } else {
                rest.add(call);
            }
        }
        pending = rest;
    }

    private void succeed(PendingTransfer call) {
        responses.add(call.loop(), () -> call.promise().tryComplete());
    }

    private void fail(PendingTransfer call, EtcdError why) {
        responses.add(call.loop(), () -> call.promise().tryFail(why.exception()));
    }

    @Override
    public void beforeFlush() {
        responses.flush();
    }

    /** Fails the pending calls. Call it after the raft thread has stopped. */
    public void stop() {
        pending.forEach(call -> fail(call, EtcdError.STOPPED));
        pending = new ArrayList<>();
        responses.flush();
    }
}
