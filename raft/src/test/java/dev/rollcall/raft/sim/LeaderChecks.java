package dev.rollcall.raft.sim;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.RaftStatus;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** Checks of what a leader commits and proposes, and of its view of the followers. */
final class LeaderChecks {
    private final ClusterHistory truth;
    private final LongFunction<@Nullable ObservedState> members;

    LeaderChecks(ClusterHistory truth, LongFunction<@Nullable ObservedState> members) {
        this.truth = truth;
        this.members = members;
    }

    /** (9, 10) When the commit index increases, the entries match the committed history and are durable on a quorum. */
    void checkCommit(SimNode node, RaftStatus status) {
        ObservedState observed = node.observed();
        if (status.commit() > truth.committed().last()) {
            truth.recordCommits(observed, status.commit(), status.softState().term());
            Check.that(
                    isDurableAtQuorum(node, status),
                    "(9) node %s commits index %s, which is not durable on a quorum",
                    node.id(),
                    status.commit());
        }
        Check.that(
                observed.memory.matches(truth.committed(), status.commit()),
                "(7) node %s has committed different entries up to index %s",
                node.id(),
                status.commit());
    }

    /** Accepts the membership before the step, after it, and all that were in effect in between. */
    private boolean isDurableAtQuorum(SimNode node, RaftStatus status) {
        long index = status.commit();
        ObservedState observed = node.observed();
        if (isDurableOnQuorum(observed.membership, index) || isDurableOnQuorum(status.membership(), index)) {
            return true;
        }
        for (Membership between :
                truth.membershipsBetween(observed.applied, status.log().applied())) {
            if (isDurableOnQuorum(between, index)) {
                return true;
            }
        }
        return false;
    }

    boolean isDurableOnQuorum(Membership membership, long index) {
        return Quorums.holds(membership, id -> {
            ObservedState member = members.apply(id);
            return member != null && member.durable.matches(truth.committed(), index);
        });
    }

    void check(SimNode node, RaftStatus status) {
        ObservedState observed = node.observed();
        long term = status.softState().term();
        truth.recordLeader(node.id(), term);
        Check.that(
                status.membership().isVoter(node.id()),
                "(12) node %s remains leader of term %s, but is not a voter in %s",
                node.id(),
                term,
                status.membership());
        if (observed.leadTerm != term) {
            checkComplete(node, status);
        } else if (status.commit() > observed.commit) {
            Check.that(
                    observed.memory.term(status.commit()) == term,
                    "(9) leader %s of term %s commits index %s of term %s",
                    node.id(),
                    term,
                    status.commit(),
                    observed.memory.term(status.commit()));
        }
        for (RaftStatus.Follower follower : status.followers()) {
            checkProgress(node, follower, term);
        }
        checkBounds(node, status);
    }

    /**
     * (6) A new leader has all entries committed in earlier terms. It may have been paused since its election, so it
     * need not have entries committed in later terms.
     */
    private void checkComplete(SimNode node, RaftStatus status) {
        ObservedState observed = node.observed();
        long term = status.softState().term();
        long needed = truth.committedBefore(term);
        Check.that(
                observed.memory.matches(truth.committed(), needed),
                "(6) leader %s of term %s lacks committed entries up to index %s",
                node.id(),
                term,
                needed);
        Check.that(
                observed.memory.term(observed.memory.last()) == term,
                "(9) leader %s has not started term %s with an entry",
                node.id(),
                term);
        observed.leadTerm = term;
        observed.leadFrom = observed.memory.last();
        java.util.Arrays.fill(observed.match, 0);
    }

    private void checkProgress(SimNode node, RaftStatus.Follower follower, long term) {
        ObservedState observed = node.observed();
        int id = (int) follower.id();
        Check.that(
                follower.match() >= observed.match[id],
                "(15) match index of %s decreases from %s to %s",
                id,
                observed.match[id],
                follower.match());
        observed.match[id] = follower.match();
        Check.that(
                follower.next() > follower.match(),
                "(15) next index is not greater than the match index in %s",
                follower);
        Check.that(
                follower.inflightMessages() <= node.config().maxInflightMessages()
                        && follower.inflightBytes()
                                < node.config().maxInflightBytes()
                                        + node.config().maxAppendBytes()
                                        + Clients.COMMAND_BYTES_MAX,
                "(19) in-flight limit exceeded in %s",
                follower);
        ObservedState there = members.apply(follower.id());
        Check.that(
                follower.match() == 0
                        || (there != null
                                && (there.hard.term() > term
                                        || there.durable.matches(observed.memory, follower.match()))),
                "(15) leader %s has a wrong match index for %s: %s",
                node.id(),
                follower.id(),
                follower.match());
    }

    /** (19) The uncommitted entries of the leader's own term stay within the limit. */
    private static void checkBounds(SimNode node, RaftStatus status) {
        ObservedState observed = node.observed();
        long from = Math.max(status.commit(), Math.min(observed.leadFrom, status.lastIndex()));
        long uncommitted = observed.memory.bytesBetween(from, status.lastIndex());
        long limit = node.config().maxUncommittedBytes() * 5 / 4 + Clients.BATCH_BYTES_MAX;
        Check.that(
                uncommitted <= limit,
                "(19) leader %s has %s uncommitted bytes, more than %s",
                node.id(),
                uncommitted,
                limit);
    }

    /**
     * (12) When a leader appends a membership change of its own, all earlier changes are applied, and an entry of its
     * term is committed.
     */
    void changeWritten(SimNode node, Entry entry) {
        ObservedState observed = node.observed();
        SoftState now = node.softState();
        if (now.role() != Role.LEADER || entry.term() != now.term()) {
            return;
        }
        RaftStatus status = node.status();
        for (long other : observed.changes) {
            Check.that(
                    other <= status.log().applied(),
                    "(12) leader %s proposes a membership change at index %s before the one at index %s is applied",
                    node.id(),
                    entry.index(),
                    other);
        }
        Check.that(
                observed.memory.term(status.commit()) == now.term(),
                "(12) leader %s proposes a membership change at index %s before an entry of term %s is committed",
                node.id(),
                entry.index(),
                now.term());
    }
}
