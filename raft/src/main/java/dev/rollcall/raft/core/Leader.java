package dev.rollcall.raft.core;

import java.util.ArrayList;
import java.util.List;

/**
 * Leader of one term. It steps down when it has not heard from a quorum for an election timeout, and when its own disk
 * stalls or falls behind: a leader that cannot write must not prevent the election of another.
 */
final class Leader {
    /** A proposal is small if it takes at most this fraction of the limit on uncommitted bytes. */
    private static final int SMALL_PROPOSAL_DIVISOR = 128;

    private final MemberState state;
    private final Replication replication;
    private final Reconfiguration reconfiguration;
    private final ReadIndexQueue reads;
    private final List<Ready.Read> readResults;
    private final long startTick;
    private long commitAtLastCheck;
    private boolean heartbeatDue;
    private long transferTarget;
    private long transferStartTick;
    private boolean timeoutNowSent;

    /** @param readResults receives the results of this member's own reads */
    Leader(MemberState state, List<Ready.Read> readResults) {
        this.state = state;
        this.readResults = readResults;
        this.replication = new Replication(state);
        this.reads = new ReadIndexQueue(state.config.maxPendingReads());
        this.startTick = state.now;
        append(EntryKind.NOOP, new byte[0]);
        this.reconfiguration = new Reconfiguration(state, replication, state.log.lastIndex());
    }

    Replication replication() {
        return replication;
    }

    boolean isHeartbeatDue() {
        return heartbeatDue;
    }

    long transferTarget() {
        return transferTarget;
    }

    /** Advances time by one tick. Returns false if this member must step down. */
    boolean tick() {
        long age = state.now - startTick;
        int timeout = state.config.electionTicksMin();
        if (age % state.config.heartbeatTicks() == 0) {
            heartbeatDue = true;
        }
        if (transferTarget != 0 && state.now - transferStartTick >= timeout) {
            transferTarget = 0;
        }
        fail(reads.expire(state.now - timeout));
        if (state.membership.isOnlyVoter(state.self())) {
            return true; // no other member could lead
        }
        return hasActiveQuorum() && (age % timeout != 0 ? !state.diskStalled() : diskKeepsUp());
    }

    ProposeResult propose(List<byte[]> commands) {
        if (transferTarget != 0) {
            return ProposeResult.TRANSFERRING;
        }
        long uncommitted = state.log.bytesBetween(state.log.commit(), state.log.lastIndex());
        long added = 0;
        for (byte[] command : commands) {
            added += command.length;
        }
        if (uncommitted > 0 && uncommitted + added > uncommittedLimit(added)) {
            return ProposeResult.OVERLOADED;
        }
        for (byte[] command : commands) {
            append(EntryKind.NORMAL, command);
        }
        return ProposeResult.ACCEPTED;
    }

    /**
     * Small proposals may exceed the limit by a quarter, so that a few clients with large proposals do not block the
     * others.
     */
    private long uncommittedLimit(long added) {
        long max = state.config.maxUncommittedBytes();
        return added <= max / SMALL_PROPOSAL_DIVISOR ? max + max / 4 : max;
    }

    ChangeResult change(MembershipChange change, byte[] context) {
        if (transferTarget != 0) {
            return new ChangeResult(
                    ChangeResult.Reason.TRANSFERRING,
                    "leadership transfer to member " + transferTarget + " is in progress");
        }
        ChangeResult rejection = reconfiguration.validate(change);
        if (rejection != null) {
            return rejection;
        }
        append(new ConfigEntry(state.membership.with(change), context));
        return ChangeResult.ACCEPTED;
    }

    void read(long from, long id) {
        ReadIndexQueue.Request request = new ReadIndexQueue.Request(from, id, state.now);
        if (!reads.add(request)) {
            fail(List.of(request));
        }
    }

    void handleResponse(Message.AppendResponse response) {
        Progress follower = replication.of(response.from());
        if (follower != null) {
            follower.recordContact(state.now);
            replication.handleResponse(follower, response);
            sendTimeoutNowIfCaughtUp();
        }
    }

    void handleResponse(Message.HeartbeatResponse response) {
        Progress follower = replication.of(response.from());
        if (follower != null) {
            follower.recordContact(state.now);
            follower.heartbeatAcknowledged(response.round());
            replication.probeIfStalled(follower);
        }
    }

    void handleResponse(Message.SnapshotResponse response) {
        Progress follower = replication.of(response.from());
        if (follower != null) {
            follower.recordContact(state.now);
        }
    }

    void peerGone(long id) {
        Progress follower = replication.of(id);
        if (follower != null) {
            follower.connectionLost();
        }
        if (id == transferTarget) {
            transferTarget = 0;
        }
    }

    void transfer(long target) {
        Progress follower = target == 0 ? replication.bestFollower() : replication.of(target);
        if (follower != null && state.membership.voters().contains(follower.id()) && transferTarget == 0) {
            transferTarget = follower.id();
            transferStartTick = state.now;
            timeoutNowSent = false;
            sendTimeoutNowIfCaughtUp();
        }
    }

    /**
     * Adjusts to a new configuration. Returns false if this member is no longer a voter and must step down. It then
     * tells the most up-to-date follower to campaign, so that the cluster does not have to wait for an election
     * timeout.
     */
    boolean configure() {
        replication.configure();
        if (!state.membership.voters().contains(transferTarget)) {
            transferTarget = 0;
        }
        replication.advanceCommit();
        if (state.membership.isVoter(state.self())) {
            return true;
        }
        boolean alreadySent = transferTarget != 0 && timeoutNowSent; // a second candidate would split the vote
        Progress successor = alreadySent ? null : replication.bestFollower();
        if (successor != null) {
            sendTimeoutNow(successor);
        }
        return false;
    }

    /** Sends everything that is due: appends, and at most one heartbeat or commit notice for each follower. */
    void send() {
        boolean mayRead = replication.committedInTerm();
        if (mayRead && reads.hasWaiting() && (heartbeatDue || !reads.hasRoundInFlight())) {
            reads.startRound(state.newRound(), state.log.commit());
            heartbeatDue = true;
        }
        if (transferTarget == 0 && reconfiguration.mayLeaveJoint()) {
            append(new ConfigEntry(state.membership.withoutOutgoing(), new byte[0]));
        }
        replication.sendAll();
        for (Progress follower : replication.all()) {
            if (heartbeatDue) {
                replication.sendHeartbeat(follower);
            } else {
                replication.sendCommitNotice(follower);
            }
        }
        heartbeatDue = false;
    }

    /** Responds to the reads whose round a quorum has confirmed. */
    void completeReads() {
        for (ReadIndexQueue.ConfirmedReads batch : reads.confirmed(confirmedByQuorum())) {
            for (ReadIndexQueue.Request request : batch.requests()) {
                respond(request, batch.index());
            }
        }
    }

    /** Fails all pending reads, because this member has stepped down. */
    void failPendingReads() {
        fail(reads.drain());
    }

    private void append(EntryKind kind, byte[] data) {
        long index = state.log.lastIndex() + 1;
        state.log.append(new Entry(index, state.role.term(), kind, data));
        state.persistence.entriesChanged(index);
    }

    private void append(ConfigEntry change) {
        append(EntryKind.CONFIG, change.encode());
        reconfiguration.proposed(state.log.lastIndex());
    }

    private void sendTimeoutNowIfCaughtUp() {
        Progress target = transferTarget == 0 ? null : replication.of(transferTarget);
        if (target != null && !timeoutNowSent && target.match() == state.log.lastIndex()) {
            timeoutNowSent = true;
            sendTimeoutNow(target);
        }
    }

    private void sendTimeoutNow(Progress successor) {
        state.outbox.send(new Message.TimeoutNow(state.self(), successor.id(), state.role.term()));
    }

    private boolean hasActiveQuorum() {
        return Quorum.holds(state.membership, id -> {
            Progress follower = replication.of(id);
            return id == state.self() || (follower != null && replication.isActive(follower));
        });
    }

    /** Whether the local log has caught up with the commit index of the previous check. */
    private boolean diskKeepsUp() {
        long durable = state.persistence.durableIndex();
        boolean writingLarge = state.persistence.ticksWithoutProgress() < 0;
        boolean inTime = durable >= commitAtLastCheck;
        commitAtLastCheck = state.log.commit();
        boolean near = state.log.bytesBetween(durable, state.log.commit()) <= state.config.maxUndurableBytes();
        return writingLarge || (inTime && near && !state.diskStalled());
    }

    private long confirmedByQuorum() {
        return Quorum.reachedBy(state.membership, this::confirmedRound);
    }

    private long confirmedRound(long id) {
        if (id == state.self()) {
            return state.lastRound();
        }
        Progress follower = replication.of(id);
        return follower == null ? 0 : follower.confirmedRound();
    }

    private void fail(List<ReadIndexQueue.Request> requests) {
        for (ReadIndexQueue.Request request : new ArrayList<>(requests)) {
            respond(request, 0);
        }
    }

    private void respond(ReadIndexQueue.Request request, long index) {
        if (request.from() == state.self()) {
            readResults.add(new Ready.Read(request.id(), index));
        } else {
            state.outbox.send(new Message.ReadIndexResponse(
                    state.self(), request.from(), state.role.term(), request.id(), index));
        }
    }
}
