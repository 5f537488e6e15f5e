package dev.rollcall.agent.store.consensus;

import com.google.protobuf.UnsafeByteOperations;
import dev.rollcall.agent.store.peer.PeerCalls;
import dev.rollcall.agent.store.peer.message.Forward;
import dev.rollcall.agent.store.peer.message.ForwardRefusal;
import dev.rollcall.agent.store.peer.message.FrameType;
import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.agent.store.port.Proposer;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.apply.Command;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.CommandResult;
import dev.rollcall.storage.auth.Principal;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Proposes commands and completes them when they are applied.
 *
 * <p>A command is given to one leader, of one term, once. It completes when this member applies it. If this member
 * first applies an entry of a later term, the command is certainly lost, because terms only increase along a log. Then,
 * and after a refusal, it is given to the next leader. Without a response it times out, and its outcome is unknown.
 *
 * <p>{@link #propose} may be called from any thread, {@link #completed} on the apply thread, everything else on the
 * raft thread.
 */
public final class Proposals implements Proposer, RaftComponent {
    /** Limit of pending commands. More are refused. */
    static final int MAX_WAITING = 100_000;
    /**
     * Limit of committed but unapplied entries. Above it new commands are refused. A busy follower exceeds etcd's 5,000 in the
     * pause of one garbage collection.
     */
    static final int MAX_APPLY_GAP = 100_000;

    /** A command is small if it takes at most this fraction of {@link #maxWaitingBytes}. */
    private static final int SMALL_PART = 128;

    private final MemberRuntime runtime;
    private final long self;
    private final long maxWaitingBytes;
    private final AtomicLong pendingBytes = new AtomicLong();
    private final long requestTimeoutMs;
    private final RaftPort raft;
    private final PeerCalls peers;
    private final MemberInfo info;
    private final ResponseMemory responseMemory;
    private final Map<Long, PendingProposal> pending = new ConcurrentHashMap<>();
    private final AtomicLong ids;
    private final AtomicLong failures = new AtomicLong();
    private final Queue<PendingProposal> retries = new ArrayDeque<>();
    private final CompletionBatch responses = new CompletionBatch();
    private volatile boolean stopped;

    /**
     * @param maxWaitingBytes limit of the size of pending commands
     * @param responseMemory budget for unsent responses
     */
    public Proposals(
            MemberRuntime runtime,
            long self,
            long requestTimeoutMs,
            long maxWaitingBytes,
            RaftPort raft,
            PeerCalls peers,
            MemberInfo info,
            ResponseMemory responseMemory) {
        this.runtime = runtime;
        this.ids = new AtomicLong(runtime.random().nextLong());
        this.self = self;
        this.maxWaitingBytes = maxWaitingBytes;
        this.requestTimeoutMs = requestTimeoutMs;
        this.raft = raft;
        this.peers = peers;
        this.info = info;
        this.responseMemory = responseMemory;
    }

    @Override
    public Future<CommandResult> propose(CommandKind kind, byte[] body, Principal principal, long timeoutMs) {
        if (stopped) {
            return Future.failedFuture(EtcdError.STOPPED.exception());
        }
        if (pending.size() >= MAX_WAITING
                || isFullFor(body.length)
                || info.commitIndex() - info.appliedIndex() > MAX_APPLY_GAP) {
            failures.incrementAndGet();
            return Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
        }
        long wait = timeoutMs <= 0 ? requestTimeoutMs : Math.min(timeoutMs, requestTimeoutMs);
        long deadlineNanos = runtime.nanoTime() + TimeUnit.MILLISECONDS.toNanos(wait);
        PendingProposal proposal =
                new PendingProposal(ids.incrementAndGet(), kind, body, principal, deadlineNanos, runtime.callerLoop());
        pending.put(proposal.requestId, proposal);
        pendingBytes.addAndGet(body.length);
        raft.postProposal(() -> route(proposal), body.length);
        return proposal.promise.future();
    }

    /**
     * Whether the budget is used up. The last quarter is reserved for small commands, so that a few clients with large
     * ones do not block the others.
     */
    private boolean isFullFor(int commandBytes) {
        boolean small = commandBytes <= maxWaitingBytes / SMALL_PART;
        return pendingBytes.get() + commandBytes > (small ? maxWaitingBytes : maxWaitingBytes - maxWaitingBytes / 4);
    }

    /** Number of pending commands. */
    public int pending() {
        return pending.size();
    }

    /** Size of the pending commands. */
    public long pendingBytes() {
        return pendingBytes.get();
    }

    private @Nullable PendingProposal removePending(long requestId) {
        PendingProposal proposal = pending.remove(requestId);
        if (proposal != null) {
            pendingBytes.addAndGet(-proposal.body.length);
        }
        return proposal;
    }

    /** Number of commands that failed or timed out. */
    public long failures() {
        return failures.get();
    }

    /**
     * Completes an applied command if this member proposed it.
     *
     * @param out collects the completion
     */
    public void completed(CommandResult outcome, CompletionBatch out) {
        PendingProposal proposal = outcome.origin() == self ? removePending(outcome.requestId()) : null;
        if (proposal == null) {
            responseMemory.giveBack(outcome.responseBytes());
        } else {
            out.add(proposal.loop, () -> {
                proposal.promise.tryComplete(outcome);
                responseMemory.giveBack(outcome.responseBytes()); // the caller has encoded the response by now
            });
        }
    }

    /**
     * Called when this member has applied the first entry of a term: commands given to earlier leaders and not applied
     * yet are lost, and are proposed again.
     */
    public void termApplied(long term) {
        for (PendingProposal proposal : pending.values()) {
            if (proposal.term != 0 && proposal.term < term && !proposal.maybeInSnapshot) {
                proposal.term = 0;
                route(proposal);
            }
        }
    }

    /** Proposes a peer's command if this member is leader in the term that the peer expects, else refuses it. */
    public void forwarded(long from, Forward forward) {
        SoftState now = raft.softState();
        boolean leads = now.role() == Role.LEADER && now.term() == forward.term();
        ProposalResult result = leads ? offer(forward.command().proposedIn(now.term())) : ProposalResult.RETRY;
        if (result.kind() != ProposalResult.Kind.ACCEPTED) {
            ForwardRefusal refusal = ForwardRefusal.of(forward.command().requestId(), forward.term(), result.error());
            peers.call(from, FrameType.FORWARD_REFUSED, refusal.encode());
        }
    }

    /** Offers a command to the leader in this process. */
    private ProposalResult offer(Command command) {
        if (command.kind().reconfigures()) {
            return raft.proposeChange(command);
        }
        return switch (raft.propose(command.encode())) {
            case ACCEPTED -> ProposalResult.ACCEPTED;
            case OVERLOADED -> ProposalResult.refused(EtcdError.TOO_MANY_REQUESTS.exception());
            case NOT_LEADER, TRANSFERRING -> ProposalResult.RETRY;
        };
    }

    /** Handles a leader's refusal of a command from this member. */
    public void refused(ForwardRefusal refusal) {
        PendingProposal proposal = pending.get(refusal.requestId());
        if (proposal == null || proposal.term != refusal.term()) {
            return; // already completed, or given to a later leader: a retry could apply it twice
        }
        proposal.term = 0;
        proposal.maybeInSnapshot = false; // only one leader at a time has the command, and this one refused it
        EtcdException error = refusal.error();
        if (error != null) {
            fail(proposal, error);
        } else {
            retries.add(proposal);
        }
    }

    /**
     * Proposes a command without a waiting caller, if this member is leader in {@code term}.
     *
     * @return false if it was not proposed
     */
    public boolean proposeAsLeader(CommandKind kind, byte[] body, long term) {
        return offerAsLeader(kind, body, term).kind() == ProposalResult.Kind.ACCEPTED;
    }

    private ProposalResult offerAsLeader(CommandKind kind, byte[] body, long term) {
        SoftState now = raft.softState();
        return now.role() == Role.LEADER && now.term() == term
                ? offer(new Command(
                        kind,
                        ids.incrementAndGet(),
                        self,
                        0,
                        term,
                        "",
                        UnsafeByteOperations.unsafeWrap(body),
                        stamp(kind, "")))
                : ProposalResult.RETRY;
    }

    /**
     * Proposes a membership change, if this member is leader in {@code term}. Any thread.
     *
     * @return completes when the change is in the log; fails with an {@link EtcdException} if it is rejected, and with another
     *     exception if it may be proposed again
     */
    public Future<Void> changeMembers(CommandKind kind, byte[] body, long term) {
        Promise<Void> accepted = Promise.promise();
        raft.post(() -> {
            ProposalResult result = offerAsLeader(kind, body, term);
            if (result.kind() == ProposalResult.Kind.ACCEPTED) {
                accepted.complete();
            } else {
                EtcdException rejection = result.error();
                accepted.fail(rejection == null ? new IllegalStateException("not ready for a change") : rejection);
            }
        });
        return accepted.future();
    }

    private void route(PendingProposal proposal) {
        if (!pending.containsKey(proposal.requestId)) {
            return;
        }
        SoftState now = raft.softState();
        Command command = new Command(
                proposal.kind,
                proposal.requestId,
                self,
                proposal.principal.revision(),
                now.term(),
                proposal.principal.loggedName(),
                UnsafeByteOperations.unsafeWrap(proposal.body),
                stamp(proposal.kind, proposal.principal.address()));
        if (now.role() == Role.LEADER) {
            proposeLocally(proposal, now, command);
        } else if (now.leader() != 0
                && peers.call(now.leader(), FrameType.FORWARD, new Forward(now.term(), command).encode())) {
            proposal.term = now.term();
        } else {
            retries.add(proposal);
        }
    }

    private Command.@Nullable Stamp stamp(CommandKind kind, String address) {
        return kind.isOfTrust() || (kind.isAudited() && info.keepsAudit())
                ? new Command.Stamp(runtime.currentTimeMillis(), address)
                : null;
    }

    private void proposeLocally(PendingProposal proposal, SoftState now, Command command) {
        ProposalResult result = offer(command);
        EtcdException error = result.error();
        if (error != null) {
            fail(proposal, error);
        } else if (result.kind() == ProposalResult.Kind.ACCEPTED) {
            proposal.term = now.term();
        } else {
            retries.add(proposal);
        }
    }

    @Override
    public void leadership(SoftState now) {
        for (PendingProposal proposal : pending.values()) {
            proposal.leaderLost |= proposal.term != 0 && proposal.term < now.term();
        }
        retryAll();
    }

    @Override
    public void restored() {
        pending.values().forEach(proposal -> proposal.maybeInSnapshot |= proposal.term != 0);
    }

    @Override
    public void beforeFlush() {
        responses.flush();
    }

    @Override
    public void onTimer(long nowNanos) {
        retryAll();
        for (PendingProposal proposal : pending.values()) {
            if (proposal.deadlineNanos - nowNanos <= 0) {
                fail(proposal, (proposal.leaderLost ? EtcdError.TIMEOUT_LEADER_FAIL : EtcdError.TIMEOUT).exception());
            }
        }
    }

    private void retryAll() {
        for (int n = retries.size(); n > 0; n--) {
            route(retries.remove());
        }
    }

    private void fail(PendingProposal proposal, EtcdException why) {
        if (removePending(proposal.requestId) != null) {
            failures.incrementAndGet();
            responses.add(proposal.loop, () -> proposal.promise.tryFail(why));
        }
    }

    /** Fails the pending commands and refuses new ones. Any thread, after the raft thread has stopped. */
    public void stop() {
        stopped = true;
        for (PendingProposal proposal : pending.values()) {
            fail(proposal, (proposal.term == 0 ? EtcdError.STOPPED : EtcdError.TIMEOUT).exception());
        }
        responses.flush();
    }
}
