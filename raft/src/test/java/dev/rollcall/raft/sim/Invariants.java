package dev.rollcall.raft.sim;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.raft.core.HardState;
import dev.rollcall.raft.core.LogWrite;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.RaftStatus;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.raft.core.SoftState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Invariants that are checked after every step of a node, every write and every message. The checker sees all nodes and
 * compares logs by chained hashes, so each check is cheap. Every failure message starts with the number of the violated
 * invariant:
 * <pre>
 *  1 one leader per term                       11 committed entries stay durable
 *  2 a vote never changes within a term        12 one membership change at a time; consecutive quorums overlap
 *  3 terms never decrease; durable before sent 13 pre-votes change no state and precede every campaign
 *  4 index and term identify an entry          14 snapshots match the committed log and never lower the commit index
 *  5 matching logs match in all earlier entries 15 a leader's view of its followers is correct
 *  6 a leader has all committed entries        16 a read covers all writes committed before it
 *  7 equal state at equal index                18 messages of strangers are ignored
 *  8 applied <= commit <= last index           19 every queue is bounded
 *  9 commits only entries of the own term      20 a restart recovers the durable state
 * 10 promises in messages are durable          30 after the faults end, the cluster recovers
 * </pre>
 *
 * <p>17 concerns lease reads, which do not exist, 29 is checked by {@link Clients}, and 21 to 28 apply to layers above
 * consensus.
 */
final class Invariants {
    /** Minimum state that a read must reflect. */
    private record Floor(long committed, long term) {}

    private final Simulation simulation;
    private final ClusterHistory truth;
    private final ElectionChecks elections;
    private final LeaderChecks leaders;
    /** First node of each member ID. A later node with the same ID and an empty disk is not that member. */
    private final Map<Long, ObservedState> members = new TreeMap<>();

    private final Map<Long, Floor> readFloor = new HashMap<>();

    Invariants(Simulation simulation, Membership bootstrap) {
        this.simulation = simulation;
        this.truth = new ClusterHistory(bootstrap, simulation.coverage());
        this.elections = new ElectionChecks(simulation, truth);
        this.leaders = new LeaderChecks(truth, this::observed);
    }

    ClusterHistory truth() {
        return truth;
    }

    ElectionChecks elections() {
        return elections;
    }

    /** Highest index that any node has committed. */
    long committed() {
        return truth.committed().last();
    }

    private @Nullable ObservedState observed(long id) {
        return members.get(id);
    }

    private boolean isMember(SimNode node) {
        return members.computeIfAbsent(node.id(), id -> node.observed()) == node.observed();
    }

    boolean isDurableOnQuorum(Membership membership, long index) {
        return leaders.isDurableOnQuorum(membership, index);
    }

    /** (11) The last committed entry is durable on a quorum. */
    void checkDurableOnQuorum() {
        long index = committed();
        boolean held = index == 0;
        for (Membership recent : truth.recentMemberships()) {
            held |= isDurableOnQuorum(recent, index);
        }
        Check.that(held, "(11) committed index %s is not durable on a quorum", index);
    }

    /** (20) A restarted node has the state that was durable. */
    void started(SimNode node) {
        isMember(node);
        ObservedState observed = node.observed();
        observed.restart();
        RaftStatus status = node.status();
        Check.that(
                status.lastIndex() == observed.durable.last(),
                "(20) node %s starts with last index %s, but %s was durable",
                node.id(),
                status.lastIndex(),
                observed.durable.last());
        Check.that(
                status.softState().term() == observed.hard.term(),
                "(20) node %s starts in term %s, but %s was durable",
                node.id(),
                status.softState().term(),
                observed.hard.term());
        DurableLog disk = node.disk().durable();
        Check.that(
                disk.recover(status.log().applied())
                        .equals(disk.recover(status.log().applied())),
                "(20) repeated recovery returns different results");
        for (long index = Math.max(disk.base(), status.log().applied()) + 1; index <= disk.lastIndex(); index++) {
            if (disk.entry(index).kind() == EntryKind.CONFIG) {
                observed.changes.add(index);
            }
        }
        observed.term = status.softState().term();
        observed.membership = status.membership();
        observed.commit = status.commit();
        observed.applied = status.log().applied();
        observed.checkedApplied = status.log().applied();
    }

    /** A node passes a write to its disk. */
    void written(SimNode node, LogWrite write) {
        ObservedState observed = node.observed();
        observed.written(write.seq());
        if (write.hardState() != null) {
            checkBallot(node, observed.written, write.hardState());
            observed.written = write.hardState();
        }
        SnapshotMeta snapshot = write.snapshot();
        if (snapshot != null) {
            checkSnapshot(node, snapshot);
            Check.that(
                    snapshot.index() > node.observed().commit,
                    "(14) node %s with commit index %s installs %s",
                    node.id(),
                    node.observed().commit,
                    snapshot);
            Check.that(
                    !observed.memory.matches(truth.committed(), snapshot.index()),
                    "(14) node %s replaces a log that includes all of %s",
                    node.id(),
                    snapshot);
            observed.memory.copyFrom(truth.committed(), snapshot.index());
            observed.changes.clear();
        }
        if (!write.entries().isEmpty()) {
            entriesWritten(node, write.entries());
        }
    }

    private void entriesWritten(SimNode node, List<Entry> entries) {
        ObservedState observed = node.observed();
        long first = entries.get(0).index();
        Check.that(
                first > observed.commit,
                "(8) node %s deletes entries from index %s, but its commit index is %s",
                node.id(),
                first,
                observed.commit);
        SoftState now = node.softState();
        Check.that(
                observed.leadTerm != now.term() || now.role() != Role.LEADER || first > observed.memory.last(),
                "(4) leader %s of term %s overwrites index %s",
                node.id(),
                now.term(),
                first);
        if (first <= observed.memory.last()) {
            simulation.coverage().count(Counter.CONFLICTS);
        }
        observed.deleteChangesFrom(first);
        observed.memory.write(entries);
        for (Entry entry : entries) {
            truth.recordEntry(entry, observed.memory.chain(entry.index()));
            if (entry.kind() == EntryKind.CONFIG) {
                leaders.changeWritten(node, entry);
                observed.changes.add(entry.index());
            }
        }
    }

    /** A write has become durable. */
    void durable(SimNode node, LogWrite write) {
        ObservedState observed = node.observed();
        if (write.hardState() != null) {
            checkBallot(node, observed.hard, write.hardState());
            observed.hard = write.hardState();
            if (isMember(node)) {
                truth.recordVote(node.id(), observed.hard);
            }
        }
        SnapshotMeta snapshot = write.snapshot();
        if (snapshot != null) {
            checkSnapshot(node, snapshot);
            observed.durable.copyFrom(truth.committed(), snapshot.index());
        }
        if (write.entries().isEmpty()) {
            return;
        }
        long first = write.entries().get(0).index();
        boolean held = observed.durable.matches(truth.committed(), first);
        observed.durable.write(write.entries());
        if (held && !observed.durable.matches(truth.committed(), first)) {
            // A node may lose an entry that others have committed since, if it had not acknowledged the entry to their
            // leader.
            checkDurableOnQuorum();
        }
    }

    /** (2, 3) Terms never decrease, and a vote never changes within a term. */
    private static void checkBallot(SimNode node, HardState from, HardState to) {
        Check.that(to.term() >= from.term(), "(3) node %s: term %s follows %s", node.id(), to.term(), from.term());
        Check.that(
                to.term() > from.term() || from.vote() == 0 || to.vote() == from.vote(),
                "(2) node %s: vote in term %s changes from %s to %s",
                node.id(),
                to.term(),
                from.vote(),
                to.vote());
    }

    /** (14) A snapshot matches the committed log and the membership in effect at its index. */
    private void checkSnapshot(SimNode node, SnapshotMeta snapshot) {
        Check.that(
                snapshot.index() <= truth.committed().last()
                        && truth.committed().term(snapshot.index()) == snapshot.term()
                        && truth.membershipAt(snapshot.index()).equals(snapshot.membership()),
                "(14) node %s installs %s, which does not match the committed log",
                node.id(),
                snapshot);
    }

    /** (7, 14) A node has replaced its state by a snapshot. */
    void restored(SimNode node, SnapshotMeta snapshot, RegisterState state) {
        ObservedState observed = node.observed();
        Check.that(
                state.applied() == snapshot.index() && state.membership().equals(snapshot.membership()),
                "(14) node %s restores a state at index %s from %s",
                node.id(),
                state.applied(),
                snapshot);
        truth.applied(node.id(), state);
        observed.checkedApplied = snapshot.index();
    }

    /** (3, 10) A node sends a message: the state that it promises must survive a crash. */
    void sent(SimNode node, Message message) {
        ObservedState observed = node.observed();
        HardState disk = observed.hard;
        Check.that(disk.term() >= message.term(), "(3) %s sent, but the durable term is %s", message, disk.term());
        if (message instanceof Message.AppendResponse response && !response.rejected()) {
            Check.that(
                    observed.durable.last() >= response.index(),
                    "(10) %s sent, but the durable log ends at index %s",
                    message,
                    observed.durable.last());
        } else if (message instanceof Message.VoteResponse response && response.granted()) {
            Check.that(
                    disk.term() > message.term() || disk.vote() == message.to(),
                    "(10) %s sent, but the durable state is %s",
                    message,
                    disk);
        } else if (message instanceof Message.VoteRequest) {
            Check.that(
                    disk.term() > message.term() || disk.vote() == node.id(),
                    "(10) %s sent, but the durable state is %s",
                    message,
                    disk);
        } else if (message instanceof Message.AppendRequest) {
            Check.that(
                    observed.membership.contains(message.to())
                            || node.status().membership().contains(message.to()),
                    "(12) %s sent to a receiver that is not in %s",
                    message,
                    observed.membership);
        } else if (message instanceof Message.SnapshotOffer offer) {
            Check.that(
                    offer.snapshot().index() <= node.status().log().applied(),
                    "(14) %s sent, but the applied index is %s",
                    message,
                    node.status().log().applied());
        }
        elections.sent(node, message);
    }

    void readArrived(long id) {
        readFloor.put(id, new Floor(committed(), truth.newestTerm()));
    }

    /**
     * (16, 17) The index of a read covers everything that was committed when the read arrived, and no newer leader
     * existed by then.
     */
    void readIndexCovers(SimNode node, long id, long index) {
        Floor floor = readFloor.remove(id);
        if (floor == null) {
            throw new IllegalStateException("(16) read " + id + " completed twice, or was never requested");
        }
        Check.that(
                index >= floor.committed,
                "(16) read %s returned index %s, but index %s was committed before",
                id,
                index,
                floor.committed);
        Check.that(
                node.softState().term() >= floor.term,
                "(17) read %s was served in term %s, but term %s already had a leader",
                id,
                node.softState().term(),
                floor.term);
    }

    /** Checks the state of a node after a step. */
    void check(SimNode node, RaftStatus status, @Nullable SoftState reported) {
        ObservedState observed = node.observed();
        SoftState soft = status.softState();
        Check.that(soft.equals(reported), "node %s is %s, but reported %s", node.id(), soft, reported);
        Check.that(
                soft.term() >= observed.term, "(3) node %s: term %s follows %s", node.id(), soft.term(), observed.term);
        Check.that(
                status.commit() >= observed.commit,
                "(8) node %s: commit index %s follows %s",
                node.id(),
                status.commit(),
                observed.commit);
        Check.that(
                status.log().applied() <= status.commit() && status.commit() <= status.lastIndex(),
                "(8) node %s: applied, commit and last index are not ascending in %s",
                node.id(),
                status);
        Check.that(
                status.lastIndex() == observed.memory.last(),
                "(20) node %s has last index %s, but wrote entries up to %s",
                node.id(),
                status.lastIndex(),
                observed.memory.last());
        Check.that(
                observed.durable.matches(observed.memory, status.log().durable()),
                "(10) node %s reports durable index %s, but the entries are not on disk",
                node.id(),
                status.log().durable());
        elections.check(node, status);
        leaders.checkCommit(node, status);
        if (soft.role() == Role.LEADER) {
            leaders.check(node, status);
        } else {
            observed.leadTerm = 0;
        }
        remember(observed, status);
        Check.that(
                observed.membership.equals(truth.membershipAt(observed.applied)) || hasNoMembershipYet(observed),
                "(12) node %s uses %s, but at index %s the membership is %s",
                node.id(),
                observed.membership,
                observed.applied,
                truth.membershipAt(observed.applied));
    }

    /** Whether a new member has not applied any membership change yet. */
    private boolean hasNoMembershipYet(ObservedState observed) {
        return observed.membership.members().isEmpty()
                && truth.membershipsBetween(0, observed.applied).isEmpty();
    }

    private static void remember(ObservedState observed, RaftStatus status) {
        observed.term = status.softState().term();
        observed.role = status.softState().role();
        observed.commit = status.commit();
        observed.applied = status.log().applied();
        observed.membership = status.membership();
        while (!observed.changes.isEmpty() && observed.changes.getFirst() <= observed.applied) {
            observed.changes.removeFirst();
        }
    }

    /** (7) Entries were delivered to a node's state machine. */
    void delivered(SimNode node, List<Entry> entries) {
        ObservedState observed = node.observed();
        ChainLog committed = truth.committed();
        for (Entry entry : entries) {
            Check.that(
                    entry.index() == observed.checkedApplied + 1 && committed.has(entry.index()),
                    "(7) node %s applies %s after index %s",
                    node.id(),
                    entry,
                    observed.checkedApplied);
            long chain = Hash.chain(committed.chain(entry.index() - 1), entry);
            Check.that(
                    chain == committed.chain(entry.index()),
                    "(7) node %s applies %s, which differs from the committed entry",
                    node.id(),
                    entry);
            observed.checkedApplied = entry.index();
        }
    }
}
