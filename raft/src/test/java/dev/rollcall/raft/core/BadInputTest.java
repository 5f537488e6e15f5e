package dev.rollcall.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.raft.core.ChangeResult.Reason;
import dev.rollcall.raft.testcluster.RaftConfigBuilder;
import dev.rollcall.raft.testcluster.TestCluster;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Invalid input is rejected with the reason, and without side effects. */
class BadInputTest {
    private static final String TIMES = "0 < heartbeatTicks < electionTicksMin <= electionTicksMax is required, got ";

    static Stream<Arguments> configurations() {
        RaftConfig good = RaftConfig.defaults(1);
        return Stream.of(
                rejected("member ID must not be 0", () -> RaftConfig.defaults(0)),
                rejected(TIMES + "0, 100, 200", () -> good.withTicks(0, 100, 200)),
                rejected(TIMES + "10, 10, 20", () -> good.withTicks(10, 10, 20)),
                rejected(TIMES + "10, 9, 20", () -> good.withTicks(10, 9, 20)),
                rejected(TIMES + "10, 100, 99", () -> good.withTicks(10, 100, 99)),
                rejected("maxAppendBytes must be positive, got 0", () -> RaftConfigBuilder.withFlow(good, 0, 1, 1)),
                rejected(
                        "maxInflightMessages must be positive, got 0", () -> RaftConfigBuilder.withFlow(good, 1, 0, 1)),
                rejected("maxInflightBytes must be positive, got -1", () -> RaftConfigBuilder.withFlow(good, 1, 1, -1)),
                rejected("maxUncommittedBytes must be positive, got 0", () -> good.withMemory(0, 1, 1)),
                rejected("maxTailBytes must be positive, got 0", () -> good.withMemory(1, 0, 1)),
                rejected("maxApplyBytes must be positive, got 0", () -> good.withMemory(1, 1, 0)),
                rejected(
                        "maxUndurableBytes must be positive, got 0",
                        () -> new RaftConfigBuilder(good).maxUndurableBytes(0).build()),
                rejected(
                        "maxPendingReads must be positive, got 0",
                        () -> new RaftConfigBuilder(good).maxPendingReads(0).build()));
    }

    static Stream<Arguments> memberships() {
        byte[] good = new ConfigEntry(Membership.of(List.of(1L, 2L), List.of(3L)), new byte[0]).encode();
        byte[] outOfOrder = good.clone();
        outOfOrder[12] = 9;
        byte[] newer = good.clone();
        newer[0] = 2;
        byte[] count = good.clone();
        count[1] = 0x7f;
        return Stream.of(
                rejected("member ID must not be 0", () -> Membership.ofVoters(0L, 1L)),
                rejected("member ID must not be 0", () -> Membership.of(List.of(1L), List.of(0L))),
                rejected("member 2 is both a voter and a learner", () -> Membership.of(List.of(1L, 2L), List.of(2L))),
                rejected("member ID must not be 0", () -> MembershipChange.addVoter(0)),
                rejected("member ID must not be 0", () -> MembershipChange.remove(0)),
                rejected("membership change is empty", () -> change(List.of(), List.of(), List.of(), List.of())),
                rejected(
                        "membership change lists member 4 more than once",
                        () -> change(List.of(4L), List.of(4L), List.of(), List.of())),
                rejected(
                        "membership change lists member 4 more than once",
                        () -> change(List.of(), List.of(), List.of(4L), List.of(4L))),
                rejected(
                        "invalid snapshot: index 0, term 1, 2 bytes",
                        () -> new SnapshotMeta(0, 1, Membership.EMPTY, 2, 0)),
                rejected(
                        "invalid snapshot: index 1, term -1, 2 bytes",
                        () -> new SnapshotMeta(1, -1, Membership.EMPTY, 2, 0)),
                rejected(
                        "invalid snapshot: index 1, term 1, -2 bytes",
                        () -> new SnapshotMeta(1, 1, Membership.EMPTY, -2, 0)),
                rejected("membership change entry has no data", () -> ConfigEntry.decode(new byte[0])),
                rejected(
                        "membership change entry has unsupported format 2: upgrade this member",
                        () -> ConfigEntry.decode(newer)),
                rejected("membership change entry has unsorted member IDs", () -> ConfigEntry.decode(outOfOrder)),
                rejected("membership change entry is truncated", () -> ConfigEntry.decode(count)),
                rejected("membership change entry is truncated", () -> ConfigEntry.decode(Arrays.copyOf(good, 30))));
    }

    private static MembershipChange change(
            Collection<Long> voters, Collection<Long> learners, Collection<Long> promoted, Collection<Long> removed) {
        return MembershipChange.of(voters, learners, promoted, removed);
    }

    private static Arguments rejected(String message, Executable input) {
        return Arguments.of(message, input);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource({"configurations", "memberships"})
    void isRejectedWithTheReason(String message, Executable input) {
        assertEquals(
                message, assertThrows(IllegalArgumentException.class, input).getMessage());
    }

    @Test
    void invalidChangesAreRejectedWithDetails() {
        TestCluster cluster = new TestCluster(Membership.of(List.of(1L, 2L, 3L), List.of(4L)), c -> c);
        cluster.elect(1);
        RaftStatus before = cluster.member(1).driver().status();
        assertRejected(cluster, 2, MembershipChange.remove(3), Reason.NOT_LEADER, "member 2 is not the leader");
        assertRejected(cluster, 1, MembershipChange.addVoter(2), Reason.ALREADY_MEMBER, "member 2 already exists");
        assertRejected(cluster, 1, MembershipChange.addLearner(4), Reason.ALREADY_MEMBER, "member 4 already exists");
        assertRejected(cluster, 1, MembershipChange.remove(9), Reason.UNKNOWN_MEMBER, "cannot remove 9: not a member");
        assertRejected(
                cluster, 1, MembershipChange.promote(9), Reason.UNKNOWN_MEMBER, "cannot promote 9: not a member");
        assertRejected(
                cluster, 1, MembershipChange.promote(2), Reason.NOT_A_LEARNER, "cannot promote 2: already a voter");
        assertRejected(
                cluster,
                1,
                change(List.of(), List.of(), List.of(), List.of(1L, 2L, 3L)),
                Reason.NO_VOTER_LEFT,
                "no voter would remain of [1, 2, 3]");
        assertEquals(before, cluster.member(1).driver().status(), "rejected changes must have no effect");
    }

    private static void assertRejected(
            TestCluster cluster, long at, MembershipChange change, Reason reason, String message) {
        assertEquals(new ChangeResult(reason, message), cluster.member(at).change(change));
    }

    @Test
    void changesAreRejectedWhileAnotherMayBePending() {
        TestCluster cluster = TestCluster.of(3);
        cluster.lose(m -> m instanceof Message.AppendResponse);
        cluster.elect(1);
        assertRejected(cluster, 1, MembershipChange.remove(3), Reason.NOT_READY, "no entry of term 1 is committed yet");
        cluster.heal();
        cluster.member(1).holdApply();
        cluster.run(2);
        assertRejected(
                cluster,
                1,
                MembershipChange.remove(3),
                Reason.PENDING,
                "a change up to index 1 may be pending, applied index is 0");
        cluster.member(1).releaseApply();
        cluster.settle();
        cluster.member(1).step(() -> cluster.member(1).driver().transferLeadership(2));
        assertRejected(
                cluster,
                1,
                MembershipChange.remove(3),
                Reason.TRANSFERRING,
                "leadership transfer to member 2 is in progress");
    }

    @Test
    void laggingLearnerIsNotPromoted() {
        TestCluster cluster = new TestCluster(Membership.of(List.of(1L, 2L), List.of(3L)), c -> c);
        cluster.elect(1);
        cluster.isolate(3L);
        for (int i = 0; i < 20; i++) {
            cluster.member(1).propose("command");
        }
        cluster.settle();
        assertRejected(
                cluster,
                1,
                MembershipChange.promote(3),
                Reason.LEARNER_BEHIND,
                "learner 3 has replicated up to index 1 of 21");
        cluster.run(12);
        assertRejected(
                cluster,
                1,
                MembershipChange.promote(3),
                Reason.LEARNER_BEHIND,
                "learner 3 has replicated up to index 1 of 21 and is not active");
    }

    @Test
    void nextChangeWaitsForTheEndOfTheJointConfiguration() {
        TestCluster cluster = new TestCluster(Membership.ofVoters(1L, 2L, 3L), c -> c, 4L, 5L);
        cluster.elect(1);
        cluster.member(1).change(change(List.of(4L, 5L), List.of(), List.of(), List.of(2L, 3L)));
        cluster.deliver();
        cluster.finishWork();
        cluster.deliver();
        cluster.finishWork();
        assertRejected(
                cluster,
                1,
                MembershipChange.addLearner(6),
                Reason.PENDING,
                "voters [1, 2, 3] are being replaced by [1, 4, 5]");
        assertEquals(
                new TreeSet<>(List.of(1L, 2L, 3L)),
                cluster.member(1).driver().status().membership().outgoing());
    }
}
