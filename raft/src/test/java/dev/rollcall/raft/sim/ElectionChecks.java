package dev.rollcall.raft.sim;

import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.RaftStatus;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;

/**
 * Checks of who may campaign, vote and lead. They rely on the messages that each node received and on its ticks, not on
 * the state of the code under test.
 */
final class ElectionChecks {
    private final Simulation simulation;
    private final ClusterHistory truth;

    ElectionChecks(Simulation simulation, ClusterHistory truth) {
        this.simulation = simulation;
        this.truth = truth;
    }

    /** A node has processed a message. */
    void stepped(SimNode node, Message message, SoftState before, SoftState after) {
        if (message.to() != node.id()) {
            Check.that(before.equals(after), "(18) node %s processed a misdirected %s", node.id(), message);
            return;
        }
        ObservedState observed = node.observed();
        boolean contact = inContact(node, before);
        if (message instanceof Message.PreVoteRequest request) {
            Check.that(before.equals(after), "(13) a pre-vote request changed %s to %s", before, after);
            if (contact) {
                simulation.coverage().count(Counter.PRE_VOTES_REFUSED);
            } else {
                observed.grantableRounds.add(request.round());
            }
        } else if (message instanceof Message.VoteRequest request) {
            Check.that(
                    !contact || request.transfer() || before.term() == after.term(),
                    "(2) node %s has leader contact, but adopts the term of %s",
                    node.id(),
                    message);
        } else if (message instanceof Message.PreVoteResponse response && response.granted()) {
            observed.grants.merge(response.round(), 1L << message.from(), (a, b) -> a | b);
        } else if (message instanceof Message.TimeoutNow && message.term() >= before.term()) {
            observed.timeoutNowTick = observed.ticks;
            observed.timeoutNowTerm = message.term();
        } else if (after.leader() == message.from() && isFromLeader(message) && message.term() == after.term()) {
            observed.contactTick = observed.ticks;
            observed.contactTerm = after.term();
        } else if (before.role() == Role.LEADER && message.term() == before.term()) {
            observed.heardTick[(int) message.from()] = observed.ticks;
        }
    }

    private static boolean isFromLeader(Message message) {
        return message instanceof Message.AppendRequest
                || message instanceof Message.HeartbeatRequest
                || message instanceof Message.CommitNotice
                || message instanceof Message.SnapshotOffer
                || message instanceof Message.SnapshotChunk;
    }

    private static boolean inContact(SimNode node, SoftState soft) {
        ObservedState observed = node.observed();
        return soft.role() == Role.LEADER
                || (soft.leader() != 0
                        && observed.contactTerm == soft.term()
                        && observed.ticks - observed.contactTick < node.config().electionTicksMin() - 1);
    }

    /** (1, 13, 16) A node sends a message. */
    void sent(SimNode node, Message message) {
        ObservedState observed = node.observed();
        if (isFromLeader(message)) {
            SoftState now = node.softState();
            Check.that(
                    (now.role() == Role.LEADER && now.term() == message.term())
                            || truth.hasLed(node.id(), message.term()),
                    "(1) %s sent by a node that is not the leader of that term",
                    message);
        }
        if (message instanceof Message.PreVoteResponse response && response.granted()) {
            Check.that(
                    observed.grantableRounds.contains(response.round()),
                    "(13) node %s has leader contact, but sends %s",
                    node.id(),
                    message);
        } else if (message instanceof Message.PreVoteRequest request) {
            checkRequestId(node, request.round());
        } else if (message instanceof Message.ReadIndexRequest request) {
            checkRequestId(node, request.id());
        }
    }

    /** (16) Request IDs are never reused after a restart; otherwise a late response could match a new request. */
    private static void checkRequestId(SimNode node, long requestId) {
        Integer life = node.observed().requestIds.putIfAbsent(requestId, node.incarnation());
        Check.that(
                life == null || life == node.incarnation(),
                "(16) node %s reuses request ID %s after a restart",
                node.id(),
                requestId);
    }

    /** Checks the term, role and membership of a node after a step. */
    void check(SimNode node, RaftStatus status) {
        ObservedState observed = node.observed();
        SoftState soft = status.softState();
        boolean campaigns =
                soft.term() > observed.term && (soft.role() == Role.CANDIDATE || soft.role() == Role.LEADER);
        if (campaigns) {
            checkCampaign(node, status);
        }
        if (soft.role() == Role.LEADER) {
            if (observed.leadTerm != soft.term()) {
                checkWon(node, status);
                observed.graceTick = observed.ticks;
            } else if (!status.membership().equals(observed.membership)) {
                observed.graceTick = observed.ticks;
            }
            checkMayLead(node, status);
        }
    }

    /** (13) A candidate has pre-votes of a quorum in one round, or a request from its leader. */
    private void checkCampaign(SimNode node, RaftStatus status) {
        ObservedState observed = node.observed();
        long term = status.softState().term();
        simulation.coverage().count(Counter.CAMPAIGNS);
        boolean requestedByLeader = observed.timeoutNowTerm == term - 1
                && observed.ticks - observed.timeoutNowTick <= node.config().electionTicksMin() + 1;
        if (requestedByLeader) {
            simulation.coverage().count(Counter.REQUESTED_CAMPAIGNS);
        }
        Check.that(
                requestedByLeader
                        || granted(observed, status.membership(), node.id())
                        || granted(observed, observed.membership, node.id()),
                "(13) node %s campaigns in term %s without a quorum of pre-votes",
                node.id(),
                term);
        for (long change : observed.changes) {
            Check.that(
                    change > observed.commit || change <= status.log().applied(),
                    "(12) node %s campaigns in term %s before it has applied the committed change at index %s",
                    node.id(),
                    term,
                    change);
        }
        observed.grants.clear();
    }

    private static boolean granted(ObservedState observed, Membership membership, long self) {
        if (Quorums.holds(membership, id -> id == self)) {
            return true;
        }
        for (long mask : observed.grants.values()) {
            if (Quorums.holds(membership, id -> id == self || (mask >>> id & 1) == 1)) {
                return true;
            }
        }
        return false;
    }

    /** (2, 10, 12) A new leader has durable votes of a quorum. */
    private void checkWon(SimNode node, RaftStatus status) {
        long term = status.softState().term();
        boolean won = Quorums.holds(status.membership(), id -> truth.hasVoted(id, term, node.id()))
                || Quorums.holds(node.observed().membership, id -> truth.hasVoted(id, term, node.id()));
        Check.that(won, "(2) node %s is leader of term %s without durable votes of a quorum", node.id(), term);
        Check.that(
                status.membership().isVoter(node.id()),
                "(12) node %s is leader of term %s, but not a voter in %s",
                node.id(),
                term,
                status.membership());
    }

    /**
     * A leader steps down if it has not heard from a quorum, or if its disk has completed no write, for twice the
     * shortest election timeout. The only voter never steps down. The time starts anew with each membership change,
     * because the leader may have been the only voter until then.
     */
    private static void checkMayLead(SimNode node, RaftStatus status) {
        ObservedState observed = node.observed();
        long maxTicks = 2L * node.config().electionTicksMin() + 2;
        if (Quorums.holds(status.membership(), id -> id == node.id())) {
            return;
        }
        Check.that(
                observed.ticks - observed.graceTick <= maxTicks
                        || Quorums.holds(
                                status.membership(),
                                id -> id == node.id() || observed.ticks - observed.heardTick[(int) id] <= maxTicks),
                "(30) node %s remains leader of term %s without contact to a quorum",
                node.id(),
                status.softState().term());
        Check.that(
                Math.min(observed.stalledTicks(), observed.ticks - observed.graceTick) <= maxTicks,
                "(30) node %s remains leader of term %s with a stalled disk",
                node.id(),
                status.softState().term());
    }
}
