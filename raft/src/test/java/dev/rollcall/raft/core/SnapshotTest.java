package dev.rollcall.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.raft.testcluster.TestCluster;
import dev.rollcall.raft.testcluster.TestMember;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Snapshot transfers: who receives one, what it replaces, and how interrupted transfers continue. */
class SnapshotTest {
    /** Returns a cluster in which member 3 is partitioned and needs entries that the leader's log no longer holds. */
    private static TestCluster withLaggingFollower() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.isolate(3L);
        for (int i = 0; i < 50; i++) {
            cluster.member(1).propose("x" + i + "y".repeat(20_000));
            cluster.settle();
        }
        cluster.member(1).truncate(45);
        return cluster;
    }

    private static long commit(TestCluster cluster, long id) {
        return cluster.member(id).driver().status().commit();
    }

    private static void assertCaughtUp(TestCluster cluster, long id) {
        cluster.member(1).propose("last");
        cluster.run(3);
        assertEquals(cluster.member(1).appliedCommands(), cluster.member(id).appliedCommands());
    }

    @Test
    void laggingFollowerReceivesASnapshot() {
        TestCluster cluster = withLaggingFollower();
        cluster.heal();
        cluster.run(20);
        assertEquals(51, commit(cluster, 3));
        assertEquals(52, cluster.member(3).driver().status().log().first());
        assertTrue(cluster.delivered(Message.SnapshotChunk.class).size() > 1);
        assertCaughtUp(cluster, 3);
        cluster.member(3).crashAndRestart();
        cluster.run(3);
        assertCaughtUp(cluster, 3);
        int sent = cluster.delivered(Message.SnapshotOffer.class).size();
        cluster.run(50);
        assertEquals(sent, cluster.delivered(Message.SnapshotOffer.class).size());
    }

    @Test
    void newMemberGetsItsMembershipFromTheSnapshot() {
        TestCluster cluster = new TestCluster(Membership.ofVoters(1L, 2L, 3L), UnaryOperator.identity(), 4L);
        cluster.elect(1);
        for (int i = 0; i < 10; i++) {
            cluster.member(1).propose("x" + i);
        }
        cluster.run(2);
        cluster.member(1).truncate(8);
        cluster.member(1).driver().proposeChange(MembershipChange.addVoter(4), new byte[0]);
        cluster.run(30);
        assertEquals(
                Membership.ofVoters(1L, 2L, 3L, 4L),
                cluster.member(4).driver().status().membership());
        assertCaughtUp(cluster, 4);
    }

    @Test
    void lateWriteOfADiscardedTransferDoesNotCount() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        TestMember follower = cluster.member(3);
        long term = follower.term();
        SnapshotMeta one = new SnapshotMeta(100, term, Membership.ofVoters(1L, 2L, 3L), 3, 1);
        SnapshotMeta other = new SnapshotMeta(100, term, Membership.ofVoters(1L, 2L, 3L), 3, 2);
        follower.holdSnapshots();
        follower.receive(new Message.SnapshotOffer(1, 3, term, one));
        follower.receive(new Message.SnapshotChunk(1, 3, term, 100, 1, 0, new byte[2]));
        follower.receive(new Message.SnapshotOffer(1, 3, term, other));
        follower.receive(new Message.SnapshotOffer(1, 3, term, one));
        follower.receive(new Message.SnapshotChunk(1, 3, term, 100, 1, 0, new byte[1]));
        cluster.intercept();
        follower.releaseSnapshots();
        assertEquals(List.of(new Message.SnapshotResponse(3, 1, term, 100, 1, 1, false)), cluster.intercept());
    }
}
