package dev.rollcall.agent.store.lease;

import dev.rollcall.agent.store.consensus.CompletionBatch;
import dev.rollcall.agent.store.consensus.LinearizableReads;
import dev.rollcall.agent.store.consensus.PeriodicRequests;
import dev.rollcall.agent.store.consensus.RaftComponent;
import dev.rollcall.agent.store.consensus.RaftPort;
import dev.rollcall.agent.store.peer.PeerCalls;
import dev.rollcall.agent.store.peer.message.FrameType;
import dev.rollcall.agent.store.peer.message.LeaseRenewalBatch;
import dev.rollcall.agent.store.peer.message.LeaseRenewalBatch.Kind;
import dev.rollcall.agent.store.peer.message.LeaseRenewalBatch.Request;
import dev.rollcall.agent.store.peer.message.LeaseRenewalResult;
import dev.rollcall.agent.store.port.LeaseClock;
import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.api.EtcdError;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends lease renewals and TTL requests to the leader in batches. Both may be repeated without harm: a batch without a
 * response is sent again, to the current leader, until its requests time out.
 *
 * <p>The methods of {@link LeaseClock} may be called from any thread, everything else on the raft thread.
 */
public final class LeaseRouter implements LeaseClock, RaftComponent {
    /** Limit of pending requests. More are refused. */
    static final int MAX_WAITING = 200_000;
    /** Time without a response after which a batch is sent again. */
    private static final long BATCH_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private record PendingRequest(
            Request request,
            boolean periodic,
            long deadlineNanos,
            @Nullable Executor loop,
            Promise<Long> promise) {}

    private record Batch(List<PendingRequest> requests, long sentAtNanos) {}

    private final MemberRuntime runtime;
    private final long requestTimeoutMs;
    private final RaftPort raft;
    private final PeerCalls peers;
    private final LinearizableReads reads;
    private final LeaderLeases leader;
    private final Queue<PendingRequest> queued = new ConcurrentLinkedQueue<>();
    private final PeriodicRequests<PendingRequest> periodic = new PeriodicRequests<>();
    private final AtomicInteger pendingCount = new AtomicInteger();
    private final Map<Long, Batch> batches = new HashMap<>();
    private final List<PendingRequest> retries = new ArrayList<>();
    private final CompletionBatch responses = new CompletionBatch();
    private long lastBatch;
    private volatile Consumer<Map<Long, Boolean>> onNotices = notices -> {};
    private volatile long leaderCommit = LeaseRenewalResult.UNKNOWN_COMMIT;
    private volatile boolean stopped;

    public LeaseRouter(
            MemberRuntime runtime,
            long requestTimeoutMs,
            RaftPort raft,
            PeerCalls peers,
            LinearizableReads reads,
            LeaderLeases leader) {
        this.runtime = runtime;
        this.requestTimeoutMs = requestTimeoutMs;
        this.raft = raft;
        this.peers = peers;
        this.reads = reads;
        this.leader = leader;
        // A leader may still respond to a batch of the process before this one.
        this.lastBatch = runtime.random().nextLong();
    }

    /** Number of pending requests. */
    public int pending() {
        return pendingCount.get();
    }

    @Override
    public Future<Long> renew(long leaseId) {
        return send(new Request(Kind.RENEW, leaseId), false);
    }

    @Override
    public Future<Long> renewPeriodic(long leaseId) {
        return send(new Request(Kind.RENEW, leaseId), true);
    }

    @Override
    public long leaderCommit() {
        return leaderCommit;
    }

    @Override
    public Future<Long> remaining(long leaseId) {
        return send(new Request(Kind.REMAINING, leaseId), false);
    }

    @Override
    public void agentsWaiting() {
        raft.post(() -> route(List.of()));
    }

    /** It waits like a periodic renewal, so that it does not overtake the last one of that holder. */
    @Override
    public void disconnected(long leaseId) {
        var unused = send(new Request(Kind.DISCONNECTED, leaseId), true);
    }

    @Override
    public void onNotices(Consumer<Map<Long, Boolean>> listener) {
        onNotices = listener;
    }

    /** Tells the leader, or the next one, that the process of a member has ended. Any thread. */
    public void memberGone(long memberId) {
        var unused = send(new Request(Kind.MEMBER_GONE, memberId), false);
    }

    /** Passes the notices of this leader to its own listener and to these members. Any thread. */
    public void announce(Map<Long, Boolean> notices, Collection<Long> others) {
        byte[] message = LeaseRenewalBatch.ofNotices(notices).encode();
        others.forEach(member -> peers.call(member, FrameType.LEASE_RENEWALS, message));
        onNotices.accept(notices);
    }

    private Future<Long> send(Request request, boolean mayWait) {
        if (stopped) {
            return Future.failedFuture(EtcdError.STOPPED.exception());
        }
        if (pendingCount.incrementAndGet() > MAX_WAITING) {
            pendingCount.decrementAndGet();
            return Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
        }
        long deadlineNanos = runtime.nanoTime() + TimeUnit.MILLISECONDS.toNanos(requestTimeoutMs);
        PendingRequest pending = new PendingRequest(
                request,
                mayWait && request.kind() == Kind.RENEW,
                deadlineNanos,
                runtime.callerLoop(),
                Promise.promise());
        if (!(mayWait && periodic.hold(pending, pending))) {
            queued.add(pending);
            raft.post(() -> {});
        }
        return pending.promise().future();
    }

    @Override
    public void beforeFlush() {
        while (!queued.isEmpty()) {
            List<PendingRequest> batch = new ArrayList<>();
            PendingRequest next;
            while (batch.size() < LeaseRenewalBatch.MAX && (next = queued.poll()) != null) {
                batch.add(next);
            }
            route(batch);
        }
        responses.flush();
    }

    private void route(List<PendingRequest> requests) {
        SoftState now = raft.softState();
        long id = ++lastBatch;
        Batch batch = new Batch(requests, runtime.nanoTime());
        LeaseRenewalBatch message = new LeaseRenewalBatch(
                id,
                requests.stream().map(PendingRequest::request).toList(),
                !requests.isEmpty() && requests.stream().allMatch(PendingRequest::periodic),
                true);
        if (now.role() == Role.LEADER) {
            batches.put(id, batch);
            processAsLeader(now.term(), message, result -> raft.post(() -> resultReceived(result)));
        } else if (now.leader() != 0 && peers.call(now.leader(), FrameType.LEASE_RENEWALS, message.encode())) {
            batches.put(id, batch);
        } else {
            retries.addAll(requests);
        }
    }

    /** Handles a batch from a peer that takes this member for the leader, or the notices of the leader. */
    public void batchReceived(long from, LeaseRenewalBatch batch) {
        Map<Long, Boolean> notices = batch.notices();
        if (!notices.isEmpty()) {
            onNotices.accept(notices);
            return;
        }
        SoftState now = raft.softState();
        Consumer<LeaseRenewalResult> responder =
                result -> peers.call(from, FrameType.LEASE_RENEWAL_RESULT, result.encode());
        if (now.role() == Role.LEADER) {
            processAsLeader(now.term(), batch, responder);
        } else {
            responder.accept(LeaseRenewalResult.notLeader(batch));
        }
    }

    /** Confirms leadership with a new ReadIndex round, then processes the batch. */
    private void processAsLeader(long term, LeaseRenewalBatch batch, Consumer<LeaseRenewalResult> responder) {
        long deadlineNanos = runtime.nanoTime() + BATCH_TIMEOUT_NANOS;
        long commit = batch.wantsCommit() ? raft.commitIndex() : LeaseRenewalResult.UNKNOWN_COMMIT;
        Consumer<CompletionBatch> confirmed =
                out -> leader.process(term, batch, result -> responder.accept(result.withCommit(commit)));
        Runnable failed = () -> responder.accept(LeaseRenewalResult.notLeader(batch));
        if (batch.periodic()) {
            reads.confirmLater(deadlineNanos, confirmed, failed);
        } else {
            reads.confirm(deadlineNanos, confirmed, failed);
        }
    }

    /** Handles the result of a batch that this member sent. */
    public void resultReceived(LeaseRenewalResult result) {
        Batch batch = batches.remove(result.batchId());
        if (batch == null) {
            return;
        }
        if (!result.led() || result.seconds().length != batch.requests().size()) {
            retries.addAll(batch.requests());
            return;
        }
        leaderCommit = result.commit();
        pendingCount.addAndGet(-batch.requests().size());
        for (int i = 0; i < result.seconds().length; i++) {
            PendingRequest request = batch.requests().get(i);
            long seconds = result.seconds()[i];
            responses.add(request.loop(), () -> request.promise().tryComplete(seconds));
        }
    }

    @Override
    public void leadership(SoftState now) {
        batches.values().forEach(batch -> retries.addAll(batch.requests()));
        batches.clear();
        retry();
    }

    @Override
    public void onTimer(long nowNanos) {
        periodic.release(queued);
        for (Iterator<Batch> all = batches.values().iterator(); all.hasNext(); ) {
            Batch batch = all.next();
            if (nowNanos - batch.sentAtNanos() > BATCH_TIMEOUT_NANOS) {
                all.remove();
                retries.addAll(batch.requests());
            }
        }
        retries.removeIf(request -> {
            boolean expired = request.deadlineNanos() - nowNanos <= 0;
            if (expired) {
                pendingCount.decrementAndGet();
                fail(request);
            }
            return expired;
        });
        retry();
    }

    private void fail(PendingRequest request) {
        EtcdError why = stopped ? EtcdError.STOPPED : EtcdError.TIMEOUT;
        responses.add(request.loop(), () -> request.promise().tryFail(why.exception()));
    }

    private void retry() {
        queued.addAll(retries);
        retries.clear();
    }

    /** Fails the pending requests. Call it after the raft thread has stopped. */
    public void stop() {
        stopped = true;
        periodic.release(queued);
        queued.forEach(this::fail);
        retries.forEach(this::fail);
        batches.values().forEach(batch -> batch.requests().forEach(this::fail));
        responses.flush();
    }
}
