package dev.rollcall.raft.core;

import java.util.TreeMap;

/**
 * Election rules: when to campaign, which candidates to vote for, and how votes are counted.
 *
 * <p>Every campaign starts with a pre-vote, except one requested by a leader. A member that had contact with a leader
 * within the shortest election timeout grants neither pre-votes nor votes. Together with the leader's own quorum check,
 * this prevents paused, partitioned or removed members from disrupting a working leader, and still replaces a failed
 * one.
 */
final class Election {
    private final MemberState state;
    private final TreeMap<Long, Boolean> votes = new TreeMap<>();
    private int elapsedTicks;
    private int timeoutTicks;
    private long preVoteRound;
    private boolean transfer;
    private long yieldUntil;

    Election(MemberState state) {
        this.state = state;
        restartTimer();
    }

    /** Advances time by one tick on a member that is not the leader. Returns true when a pre-vote is due. */
    boolean tick() {
        elapsedTicks++;
        if (elapsedTicks >= timeoutTicks) {
            restartTimer();
            return state.mayCampaign();
        }
        if (elapsedTicks % state.config.heartbeatTicks() == 0) {
            sendRequests();
        }
        return false;
    }

    /** Whether recent contact with a leader forbids granting votes. A leader counts as in contact with itself. */
    boolean inContact() {
        return state.role.role() == Role.LEADER
                || (state.role.leader() != 0 && elapsedTicks < state.config.electionTicksMin());
    }

    void restartTimer() {
        elapsedTicks = 0;
        int span = state.config.electionTicksMax() - state.config.electionTicksMin() + 1;
        timeoutTicks = state.config.electionTicksMin() + state.random.nextInt(span);
    }

    /** Starts the next pre-vote in 1 to 3 ticks, because the leader's process has ended. */
    void shortenTimeout() {
        elapsedTicks = 0;
        timeoutTicks = 1 + state.random.nextInt(3);
    }

    void beginPreVote() {
        begin(false);
        preVoteRound = state.newRequestId();
        votes.put(state.self(), true);
        sendRequests();
    }

    void beginVote(boolean forTransfer) {
        begin(forTransfer);
        sendRequests();
        // The member's own vote counts once it is durable, like any other vote.
        state.outbox.send(new Message.VoteResponse(state.self(), state.self(), state.role.term(), true));
    }

    /**
     * Responds without changing any state. Requests with a lower term get a response too, so that the sender learns the
     * current term.
     */
    void handlePreVoteRequest(Message.PreVoteRequest request) {
        boolean granted = !inContact()
                && request.campaignTerm() > state.role.term()
                && state.log.isCoveredBy(request.lastIndex(), request.lastTerm());
        if (granted && hasPriority(request)) {
            yieldUntil = state.now + state.config.heartbeatTicks() / 2;
        }
        state.outbox.send(new Message.PreVoteResponse(
                state.self(),
                request.from(),
                state.role.term(),
                request.round(),
                granted,
                state.log.commit(),
                state.log.termAt(state.log.commit())));
    }

    /**
     * Handles a request of the current term. Learners vote too: a learner may have been promoted without having applied
     * the promotion.
     */
    void handleVoteRequest(Message.VoteRequest request) {
        boolean free = state.role.vote() == request.from() || (state.role.vote() == 0 && state.role.leader() == 0);
        boolean granted = free && state.log.isCoveredBy(request.lastIndex(), request.lastTerm());
        if (granted) {
            state.role.follow(state.role.term(), 0);
            state.role.castVote(request.from());
            restartTimer();
        }
        state.outbox.send(new Message.VoteResponse(state.self(), request.from(), state.role.term(), granted));
    }

    void countPreVote(Message.PreVoteResponse response) {
        if (state.role.role() == Role.PRE_CANDIDATE && response.round() == preVoteRound) {
            votes.put(response.from(), response.granted());
        }
    }

    void countVote(Message.VoteResponse response) {
        if (state.role.role() == Role.CANDIDATE) {
            votes.putIfAbsent(response.from(), response.granted());
        }
    }

    /**
     * Whether the votes received form a quorum. When two members request pre-votes at the same time, the one with the
     * shorter log, or the lower ID, waits for half a heartbeat interval. This avoids most split votes.
     */
    boolean won() {
        boolean yielding = state.role.role() == Role.PRE_CANDIDATE && state.now < yieldUntil;
        return !yielding && Quorum.holds(state.membership, id -> votes.getOrDefault(id, false));
    }

    /** Whether the rejections make a quorum impossible in this term. */
    boolean lost() {
        return state.role.role() == Role.CANDIDATE
                && !Quorum.holds(state.membership, id -> votes.getOrDefault(id, true));
    }

    private void begin(boolean forTransfer) {
        votes.clear();
        transfer = forTransfer;
        restartTimer();
    }

    /** Sends requests to the voters that have not granted a vote. Called repeatedly, because messages can be lost. */
    private void sendRequests() {
        Role role = state.role.role();
        if (role != Role.PRE_CANDIDATE && role != Role.CANDIDATE) {
            return;
        }
        long lastIndex = state.log.lastIndex();
        long lastTerm = state.log.lastTerm();
        long term = state.role.term();
        long commit = state.log.commit();
        long commitTerm = state.log.termAt(commit);
        for (long id : state.membership.members()) {
            if (id == state.self() || votes.getOrDefault(id, false) || !state.membership.isVoter(id)) {
                continue;
            }
            state.outbox.send(
                    role == Role.PRE_CANDIDATE
                            ? new Message.PreVoteRequest(
                                    state.self(), id, term, preVoteRound, lastIndex, lastTerm, commit, commitTerm)
                            : new Message.VoteRequest(state.self(), id, term, lastIndex, lastTerm, transfer));
        }
    }

    private boolean hasPriority(Message.PreVoteRequest request) {
        boolean sameLog = request.lastIndex() == state.log.lastIndex() && request.lastTerm() == state.log.lastTerm();
        return state.role.role() == Role.PRE_CANDIDATE && (!sameLog || request.from() > state.self());
    }
}
