package dev.rollcall.agent.store.consensus;

import dev.rollcall.agent.store.autopilot.Autopilot;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.member.MemberTable;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * Checks that a leader runs before it proposes a membership change: the cluster must keep its quorum even if the new
 * member never starts. Each check throws the {@code EtcdException} for the caller. Rules and their order follow etcd
 * v3.6, {@code server/etcdserver/server.go} and {@code api/membership/cluster.go}, with {@code strict-reconfig-check}.
 *
 * @param strict {@code --strict-reconfig-check}; false skips the quorum checks
 * @param maxLearners limit on the number of learners
 * @param connected whether a peer is connected now
 * @param connectedForLong whether a peer has been connected for some seconds
 */
public record ChangeChecks(
        long self,
        MemberTable members,
        boolean strict,
        int maxLearners,
        LongPredicate connected,
        LongPredicate connectedForLong) {
    /** Checks that this member may be added. */
    void add(long id, List<String> peerUrls, boolean learner) {
        List<MemberRow> voters = voters();
        throwIf(strict && !learner && !quorumStartedWithOneMore(voters), EtcdError.NOT_ENOUGH_STARTED);
        // etcd checks this for learners too, although they do not change the quorum. The autopilot adds one while a
        // voter is dead.
        boolean replacement = learner && Autopilot.hasAdded(id);
        throwIf(
                strict && !replacement && voters.size() > 1 && active(voters) < quorum(voters.size() + 1),
                EtcdError.UNHEALTHY);
        throwIf(members.get(id) != null || members.wasRemoved(id), EtcdError.MEMBER_EXISTS);
        throwIf(members.ownerOf(peerUrls, id) != null, EtcdError.PEER_URL_EXISTS);
        throwIf(learner && learners() >= maxLearners, EtcdError.TOO_MANY_LEARNERS);
    }

    /** Checks that this member may be promoted. The leader checks its log progress separately. */
    void promote(long id) {
        throwIf(requireMember(id).role() != MemberRole.LEARNER, EtcdError.NOT_LEARNER);
        List<MemberRow> voters = voters();
        throwIf(strict && started(voters) + 1 < quorum(voters.size() + 1), EtcdError.NOT_ENOUGH_STARTED);
    }

    /** Checks that this member may be removed. */
    void remove(long id) {
        if (!requireMember(id).role().votes() || !strict) {
            return;
        }
        List<MemberRow> voters = voters();
        List<MemberRow> rest = voters.stream().filter(voter -> voter.id() != id).toList();
        throwIf(started(rest) < quorum(rest.size()), EtcdError.NOT_ENOUGH_STARTED);
        // Removing a disconnected member does not reduce the number of active ones.
        boolean active = id == self || connected.test(id);
        throwIf(active && active(voters) - 1 < quorum(rest.size()), EtcdError.UNHEALTHY);
    }

    private MemberRow requireMember(long id) {
        MemberRow row = members.get(id);
        if (row == null) {
            throw EtcdError.MEMBER_NOT_FOUND.exception();
        }
        return row;
    }

    private static void throwIf(boolean condition, EtcdError error) {
        if (condition) {
            throw error.exception();
        }
    }

    /** A single started voter may always get a second one, otherwise no cluster could grow. */
    private static boolean quorumStartedWithOneMore(List<MemberRow> voters) {
        int started = started(voters);
        return (started == 1 && voters.size() == 1) || started >= quorum(voters.size() + 1);
    }

    private List<MemberRow> voters() {
        return members.rows().stream().filter(row -> row.role().votes()).toList();
    }

    private long learners() {
        return members.rows().stream()
                .filter(row -> row.role() == MemberRole.LEARNER)
                .count();
    }

    private static int started(List<MemberRow> voters) {
        return (int) voters.stream().filter(MemberRow::started).count();
    }

    private int active(List<MemberRow> voters) {
        return (int) voters.stream()
                .filter(voter -> voter.id() == self || connectedForLong.test(voter.id()))
                .count();
    }

    private static int quorum(int voters) {
        return voters / 2 + 1;
    }
}
