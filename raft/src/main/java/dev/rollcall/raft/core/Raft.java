package dev.rollcall.raft.core;

import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Raft consensus for one member, as a deterministic state machine: each method is an input, {@link #takeReady} returns
 * the output. It performs no I/O, never blocks, and gets time from {@link #tick} and randomness from the given
 * generator.
 *
 * <p>This class handles the term of each message and the role transitions. {@link Election}, {@link Leader} and
 * {@link FollowerLog} implement the rest.
 */
public final class Raft {
    private final MemberState state;
    private final Election election;
    private final FollowerLog followerLog;
    private final ReadForwarder forwarder;
    private @Nullable Leader leader;
    private final List<Ready.Read> reads = new ArrayList<>();
    private @Nullable SoftState lastReported;
    private @Nullable SnapshotMeta restored;
    /** Tick until which a leader's request to campaign remains valid. */
    private long timeoutNowValidUntil;

    /**
     * @param membership configuration in effect at index {@code applied}
     * @param recovered contents of the durable log
     * @param applied index up to which the state machine has applied the log
     */
    public Raft(
            RaftConfig config, Membership membership, RecoveredLog recovered, long applied, RandomGenerator random) {
        HardState hardState = recovered.hardState();
        long snapshotIndex = recovered.snapshotIndex();
        // Applied entries are committed, even if the commit index on disk is older.
        long commit = Math.max(Math.max(hardState.commit(), applied), snapshotIndex);
        RaftLog log =
                new RaftLog(snapshotIndex, recovered.snapshotTerm(), recovered.termRuns(), recovered.tail(), commit);
        if (applied < snapshotIndex) {
            throw new RaftInvariantException(
                    "the log starts after index " + snapshotIndex + ", but only index " + applied + " is applied");
        }
        if (log.lastTerm() > hardState.term()) {
            throw new RaftInvariantException(
                    "the log ends in term " + log.lastTerm() + ", but the durable term is " + hardState.term());
        }
        this.state = new MemberState(config, membership, hardState, log, applied, random);
        this.election = new Election(state);
        this.followerLog = new FollowerLog(state);
        this.forwarder = new ReadForwarder(state);
    }

    public void tick() {
        state.now++;
        state.persistence.tick();
        for (long id : forwarder.expire(state.config.electionTicksMin())) {
            reads.add(new Ready.Read(id, 0));
        }
        if (leader != null) {
            if (!leader.tick()) {
                becomeFollower(state.role.term(), 0);
            }
        } else if (state.membership.isOnlyVoter(state.self()) && state.role.role() != Role.CANDIDATE) {
            if (state.mayCampaign()) {
                becomeCandidate(false);
            }
        } else if (election.tick()) {
            becomePreCandidate();
        } else {
            checkElection();
        }
    }

    public void receive(Message message) {
        if (message.to() == state.self() && message.from() != state.self()) {
            step(message);
            processOwnMessages();
        }
    }

    public ProposeResult propose(List<byte[]> commands) {
        return leader == null ? ProposeResult.NOT_LEADER : leader.propose(commands);
    }

    public ChangeResult change(MembershipChange change, byte[] context) {
        return leader == null
                ? new ChangeResult(ChangeResult.Reason.NOT_LEADER, "member " + state.self() + " is not the leader")
                : leader.change(change, context);
    }

    public void readIndex(long id) {
        if (leader != null) {
            leader.read(state.self(), id);
        } else if (state.role.leader() == 0 || !forwarder.add(id)) {
            reads.add(new Ready.Read(id, 0));
        }
    }

    public void transferLeadership(long target) {
        if (leader != null && target != state.self()) {
            leader.transfer(target);
        }
    }

    public void peerGone(long id) {
        if (leader != null) {
            leader.peerGone(id);
        } else if (state.role.leader() == id) {
            state.role.forgetLeader();
            failForwardedReads();
            election.shortenTimeout();
        }
    }

    public void persisted(long seq) {
        state.persistence.persisted(seq);
        SnapshotMeta durable = state.persistence.takeRestored();
        if (durable != null) {
            state.apply.restored(durable.index());
            restored = durable;
            configure(durable.membership());
        }
        state.outbox.release();
        if (leader != null) {
            leader.replication().advanceCommit();
        }
        evict();
        processOwnMessages();
    }

    public void applied(long index) {
        state.apply.applied(index);
        evict();
        campaignIfRequested();
        processOwnMessages();
    }

    /** Entries requested from disk were loaded; all of them are committed. */
    public void entriesLoaded(long first, List<Entry> entries) {
        state.loads.completed(first);
        if (entries.isEmpty() || first <= state.log.base()) {
            return; // truncated in the meantime
        }
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            if (entry.index() != first + i || !state.log.matches(entry.index(), entry.term())) {
                throw new RaftInvariantException("loaded entry " + entry + " instead of index " + (first + i)
                        + " of term " + state.log.termAt(first + i));
            }
        }
        state.apply.loaded(entries, state.log);
        if (leader != null) {
            leader.replication().loaded(entries);
        }
    }

    /** The log on disk was truncated up to and including this index. */
    public void truncatedThrough(long index) {
        if (index > Math.min(state.apply.applied(), state.persistence.durableIndex())) {
            throw new RaftInvariantException("the log was truncated up to index " + index + ", but applied index is "
                    + state.apply.applied() + " and durable index is " + state.persistence.durableIndex());
        }
        state.log.truncatedThrough(index);
    }

    public void configure(Membership now) {
        state.membership = now;
        if (leader != null && !leader.configure()) {
            becomeFollower(state.role.term(), 0);
        } else if (state.role.role() != Role.LEADER
                && state.role.role() != Role.FOLLOWER
                && !now.isVoter(state.self())) {
            becomeFollower(state.role.term(), 0);
        }
    }

    /**
     * Whether this member needs a snapshot that the leader of the current term offers. If not, the leader gets a
     * response from which it can continue with appends.
     */
    public boolean needsSnapshot(Message.SnapshotOffer offer) {
        return isFromLeader(offer)
                && !state.persistence.restoring()
                && followerLog.needs(offer.snapshot(), offer.from());
    }

    /** Whether a message is of the current term and from the known leader of that term. */
    public boolean isFromLeader(Message message) {
        return leader == null && message.term() == state.role.term() && message.from() == state.role.leader();
    }

    /** Returns the active followers that need a snapshot; empty unless this member is the leader. */
    public List<Long> lagging() {
        return leader == null ? List.of() : leader.replication().lagging();
    }

    /** Whether a message is of the current term and this member is the leader. */
    public boolean isForLeader(Message message) {
        return leader != null && message.term() == state.role.term();
    }

    public boolean isLeader() {
        return leader != null;
    }

    public long id() {
        return state.self();
    }

    /** Index of the last entry before the log. */
    public long logBase() {
        return state.log.base();
    }

    /**
     * Installs a snapshot that is complete, verified and on disk, if this member still needs it. The old state remains
     * in effect until the write that replaces the log is durable.
     *
     * @return whether the snapshot will be installed
     */
    public boolean snapshotReceived(SnapshotMeta snapshot) {
        boolean follows = state.role.role() == Role.FOLLOWER || state.role.role() == Role.PRE_CANDIDATE;
        if (!follows
                || state.persistence.restoring()
                || snapshot.index() <= state.log.commit()
                || state.log.matches(snapshot.index(), snapshot.term())) {
            return false;
        }
        followerLog.install(snapshot, state.role.leader());
        return true;
    }

    /** Sends a message of the snapshot transfer once the term that it carries is durable. */
    public void send(Message message) {
        state.outbox.send(message);
    }

    /** Returns the actions that are due. */
    public Ready takeReady() {
        if (leader != null) {
            leader.send();
            leader.completeReads();
        } else if (state.role.leader() != 0) {
            forwarder.sendRequest();
        }
        state.apply.fill(state.log, state.loads);
        LogWrite write = state.persistence.takeWrite(state.role.hardState(state.log.commit()), state.log);
        List<Ready.Read> readResults = List.copyOf(reads);
        reads.clear();
        SnapshotMeta nowRestored = restored;
        restored = null;
        return new Ready(
                state.outbox.take(),
                write,
                nowRestored,
                state.apply.take(),
                takeSoftState(),
                readResults,
                state.loads.take());
    }

    /** Whether a read has to cause messages of its own if it begins now, and none if it waits for the next heartbeat. */
    public boolean awaitsHeartbeat() {
        return leader != null && !leader.isHeartbeatDue() && !state.membership.isOnlyVoter(state.self());
    }

    /** Current term, leader and role; may be newer than the last reported ones. */
    public SoftState softState() {
        return state.role.softState();
    }

    public RaftStatus status() {
        List<RaftStatus.Follower> followers = new ArrayList<>();
        if (leader != null) {
            for (Progress follower : leader.replication().all()) {
                followers.add(follower.status(leader.replication().isActive(follower)));
            }
        }
        return new RaftStatus(
                state.self(),
                state.role.softState(),
                new RaftStatus.LogIndices(
                        state.log.base() + 1,
                        state.log.commit(),
                        state.apply.applied(),
                        state.log.lastIndex(),
                        state.persistence.durableIndex()),
                state.membership,
                leader == null ? 0 : leader.transferTarget(),
                List.copyOf(followers));
    }

    /** Handles the term of a message first, then its type. */
    private void step(Message message) {
        if (message instanceof Message.PreVoteRequest request) {
            learnCommit(request.commit(), request.commitTerm());
            election.handlePreVoteRequest(request); // never changes the term
            return;
        }
        if (message instanceof Message.PreVoteResponse response) {
            learnCommit(response.commit(), response.commitTerm());
        }
        if (message instanceof Message.PreVoteResponse response && message.term() < state.role.term()) {
            // A pre-vote does not change the receiver's term, so the response may have a lower one. The round
            // identifies the request.
            election.countPreVote(response);
            return;
        }
        if (message.term() < state.role.term()) {
            respondWithNewerTerm(message);
            return;
        }
        if (message.term() > state.role.term()) {
            if (message instanceof Message.VoteRequest request && !request.transfer() && election.inContact()) {
                return; // the leader is alive: the candidate was partitioned or removed
            }
            becomeFollower(message.term(), 0);
        }
        if (message instanceof Message.AppendRequest request) {
            heardFromLeader(request.from());
            followerLog.append(request);
        } else if (message instanceof Message.HeartbeatRequest request) {
            heardFromLeader(request.from());
            followerLog.heartbeat(request);
        } else if (message instanceof Message.CommitNotice notice) {
            heardFromLeader(notice.from());
            followerLog.commit(notice);
        } else if (message instanceof Message.SnapshotOffer || message instanceof Message.SnapshotChunk) {
            heardFromLeader(message.from());
        } else if (message instanceof Message.VoteRequest request) {
            election.handleVoteRequest(request);
        } else if (message instanceof Message.PreVoteResponse response) {
            election.countPreVote(response);
        } else if (message instanceof Message.VoteResponse response) {
            election.countVote(response);
        } else if (message instanceof Message.TimeoutNow) {
            timeoutNowValidUntil = state.now + state.config.electionTicksMin();
            campaignIfRequested();
        } else if (message instanceof Message.ReadIndexRequest request) {
            stepReadRequest(request);
        } else if (message instanceof Message.ReadIndexResponse response) {
            stepReadResponse(response);
        } else if (leader != null) {
            stepLeader(leader, message);
        }
    }

    private static void stepLeader(Leader leader, Message message) {
        if (message instanceof Message.AppendResponse response) {
            leader.handleResponse(response);
        } else if (message instanceof Message.HeartbeatResponse response) {
            leader.handleResponse(response);
        } else if (message instanceof Message.SnapshotResponse response) {
            leader.handleResponse(response);
        }
    }

    private void stepReadRequest(Message.ReadIndexRequest request) {
        if (leader != null) {
            leader.read(request.from(), request.id());
        } else {
            state.outbox.send(
                    new Message.ReadIndexResponse(state.self(), request.from(), state.role.term(), request.id(), 0));
        }
    }

    private void stepReadResponse(Message.ReadIndexResponse response) {
        if (leader == null && response.from() == state.role.leader()) {
            for (long id : forwarder.complete(response.id())) {
                reads.add(new Ready.Read(id, response.index()));
            }
        }
    }

    /**
     * Tells an outdated leader or candidate about the newer term. Without that, a member with a higher term could never
     * rejoin: the others have a leader and ignore its vote requests.
     */
    private void respondWithNewerTerm(Message message) {
        if (message instanceof Message.AppendRequest
                || message instanceof Message.HeartbeatRequest
                || message instanceof Message.CommitNotice
                || message instanceof Message.SnapshotOffer) {
            state.outbox.send(new Message.HeartbeatResponse(state.self(), message.from(), state.role.term(), 0));
        } else if (message instanceof Message.VoteRequest) {
            state.outbox.send(new Message.VoteResponse(state.self(), message.from(), state.role.term(), false));
        }
    }

    /**
     * Advances the commit index from a pre-vote message, if the local log holds that entry. This prevents a deadlock
     * after a removal: the removed member knows the new configuration and does not campaign, but has the longest log;
     * the others still use the old configuration and need its vote.
     */
    private void learnCommit(long index, long term) {
        if (leader == null && index > state.log.commit() && state.log.matches(index, term)) {
            state.log.commitTo(index);
        }
    }

    private void heardFromLeader(long id) {
        if (state.role.role() == Role.LEADER) {
            throw new RaftInvariantException(
                    "members " + state.self() + " and " + id + " both lead term " + state.role.term());
        }
        if (state.role.role() != Role.FOLLOWER) {
            becomeFollower(state.role.term(), id);
        }
        state.role.learnLeader(id);
        election.restartTimer();
    }

    /**
     * Campaigns if the leader requested it. The request may arrive while a membership change is still being applied, so
     * it remains valid for an election timeout.
     */
    private void campaignIfRequested() {
        if (state.now < timeoutNowValidUntil && state.role.role() == Role.FOLLOWER && state.mayCampaign()) {
            becomeCandidate(true);
        }
    }

    private void becomeFollower(long term, long newLeader) {
        boolean newTerm = term != state.role.term();
        state.role.follow(term, newLeader);
        if (newTerm) {
            termChanged();
        }
        endLeadership();
        failForwardedReads();
        election.restartTimer();
    }

    private void becomePreCandidate() {
        state.role.preCampaign();
        failForwardedReads();
        election.beginPreVote();
        checkElection();
    }

    private void becomeCandidate(boolean forTransfer) {
        state.role.campaign();
        termChanged();
        failForwardedReads();
        election.beginVote(forTransfer);
    }

    private void termChanged() {
        state.outbox.termChanged();
        timeoutNowValidUntil = 0;
    }

    private void becomeLeader() {
        state.role.lead();
        leader = new Leader(state, reads);
    }

    private void endLeadership() {
        if (leader != null) {
            leader.failPendingReads();
            leader = null;
        }
    }

    private void failForwardedReads() {
        for (long id : forwarder.drain()) {
            reads.add(new Ready.Read(id, 0));
        }
    }

    /** Processes this member's messages to itself, then checks the result of the election. */
    private void processOwnMessages() {
        for (Message own = state.outbox.pollToSelf(); own != null; own = state.outbox.pollToSelf()) {
            step(own);
        }
        checkElection();
    }

    private void checkElection() {
        Role role = state.role.role();
        if (role == Role.PRE_CANDIDATE && election.won() && state.mayCampaign()) {
            becomeCandidate(false);
        } else if (role == Role.CANDIDATE && election.won()) {
            becomeLeader();
        } else if (role == Role.CANDIDATE && election.lost()) {
            becomeFollower(state.role.term(), 0);
        }
    }

    private void evict() {
        long replicated = leader == null ? 0 : leader.replication().replicatedIndex();
        state.log.evict(
                state.persistence.durableIndex(), state.apply.applied(), replicated, state.config.maxTailBytes());
    }

    private @Nullable SoftState takeSoftState() {
        SoftState now = state.role.softState();
        if (now.equals(lastReported)) {
            return null;
        }
        lastReported = now;
        return now;
    }
}
