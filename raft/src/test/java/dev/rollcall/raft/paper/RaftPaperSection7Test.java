package dev.rollcall.raft.paper;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.MembershipChange;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.RaftInvariantException;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.raft.testcluster.TestCluster;
import dev.rollcall.raft.testcluster.TestMember;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the statements of the Raft paper, section 7: snapshots. The state machine creates them; consensus only
 * transfers and installs them.
 */
class RaftPaperSection7Test {
    @Test
    void serversTruncateTheirLogsIndependently() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.member(1).propose("a", "b");
        cluster.settle();
        cluster.member(2).truncate(2);
        assertEquals(3, cluster.member(2).driver().status().log().first());
        assertEquals(1, cluster.member(1).driver().status().log().first());
        cluster.member(1).propose("c");
        cluster.settle();
        assertEquals(List.of("a", "b", "c"), cluster.member(2).appliedCommands());
    }

    @Test
    void onlyAppliedEntriesMayBeTruncated() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.member(2).holdApply();
        cluster.member(1).propose("a");
        cluster.settle();
        assertThrows(
                RaftInvariantException.class, () -> cluster.member(2).driver().truncatedThrough(2));
    }

    @Test
    void consistencyCheckUsesSnapshotIndexAndTerm() {
        // The entry before the next append exists only in the snapshot.
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.member(1).propose("a");
        cluster.settle();
        cluster.member(2).truncate(2);
        cluster.member(2).crashAndRestart();
        cluster.member(1).propose("b");
        cluster.run(3);
        assertEquals(List.of("a", "b"), cluster.member(2).appliedCommands());
    }

    @Test
    void serverWithTruncatedLogMayLead() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.member(1).propose("a");
        cluster.settle();
        cluster.member(2).truncate(2);
        cluster.isolate(1L);
        cluster.member(3).tick(10);
        cluster.elect(2);
        assertEquals(3, cluster.member(3).driver().status().commit());
    }

    @Test
    void newServerReceivesASnapshot() {
        TestCluster cluster = new TestCluster(Membership.ofVoters(1L, 2L, 3L), c -> c, 4L);
        cluster.elect(1);
        cluster.member(1).propose("a", "b");
        cluster.settle();
        cluster.member(1).truncate(3);
        cluster.member(1).change(MembershipChange.addLearner(4));
        cluster.run(5);
        assertEquals(List.of("a", "b"), cluster.member(4).appliedCommands());
        assertEquals(1, cluster.delivered(Message.SnapshotOffer.class).size());
    }

    @Test
    void snapshotReplacesAConflictingLog() {
        // Member 1 has uncommitted entries of an earlier term.
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.isolate(1L);
        cluster.member(1).propose("x", "y", "z");
        cluster.finishWork();
        cluster.member(3).tick(10);
        cluster.elect(2);
        cluster.member(2).propose("a", "b", "c", "d");
        cluster.settle();
        cluster.member(2).truncate(5);
        cluster.heal();
        cluster.run(5);
        assertEquals(List.of("a", "b", "c", "d"), cluster.member(1).appliedCommands());
        assertEquals(6, cluster.member(1).disk().lastIndex());
    }

    @Test
    void entriesAfterAMatchingSnapshotAreKept() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.lose(m -> m.to() == 3 && (m instanceof Message.HeartbeatRequest || m instanceof Message.CommitNotice));
        cluster.member(1).propose("a", "b", "c");
        cluster.settle();
        TestMember three = cluster.member(3);
        SnapshotMeta prefix = new SnapshotMeta(2, 1, Membership.ofVoters(1L, 2L, 3L), 10, 1);
        three.receive(new Message.SnapshotOffer(1, 3, 1, prefix));
        cluster.finishWork();
        assertEquals(4, three.driver().status().lastIndex());
        assertEquals(2, three.driver().status().commit(), "all entries in the snapshot are committed");
        assertEquals(1, three.driver().status().log().first());
    }

    @Test
    void chunksCountAsLeaderContact() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        TestMember three = cluster.member(3);
        SnapshotMeta snapshot = new SnapshotMeta(9, 1, Membership.ofVoters(1L, 2L, 3L), 1_000, 1);
        three.receive(new Message.SnapshotOffer(1, 3, 1, snapshot));
        for (int i = 0; i < 100; i++) {
            three.receive(new Message.SnapshotChunk(1, 3, 1, 9, 1, i, new byte[1]));
            cluster.finishWork();
            three.tick(5);
        }
        assertEquals(Role.FOLLOWER, three.role());
    }

    @Test
    void offersOfAnOlderTermAreRejected() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        TestMember three = cluster.member(3);
        three.receive(new Message.HeartbeatRequest(2, 3, 4, 0, 0));
        cluster.finishWork();
        cluster.intercept();
        SnapshotMeta snapshot = new SnapshotMeta(9, 1, Membership.ofVoters(1L, 2L, 3L), 1_000, 1);
        three.receive(new Message.SnapshotOffer(1, 3, 1, snapshot));
        assertEquals(List.of(new Message.HeartbeatResponse(3, 1, 4, 0)), cluster.intercept());
    }

    @Test
    void writingASnapshotDoesNotDelayConsensus() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.isolate(3L);
        cluster.member(1).propose("a");
        cluster.settle();
        cluster.member(1).truncate(2);
        cluster.heal();
        cluster.member(1).holdSnapshots();
        cluster.run(5);
        cluster.member(1).propose("b");
        cluster.settle();
        assertEquals(List.of("a", "b"), cluster.member(1).appliedCommands());
        cluster.member(1).releaseSnapshots();
        cluster.run(5);
        assertEquals(List.of("a", "b"), cluster.member(3).appliedCommands());
    }
}
