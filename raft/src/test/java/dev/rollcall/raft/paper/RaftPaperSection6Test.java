package dev.rollcall.raft.paper;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.MembershipChange;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.testcluster.TestCluster;
import dev.rollcall.raft.testcluster.TestMember;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Tests the statements of the Raft paper, section 6: membership changes. One difference to the paper: a configuration
 * takes effect when it is applied, not when it is appended to the log.
 */
class RaftPaperSection6Test {
    private static final MembershipChange REPLACE_TWO =
            MembershipChange.of(List.of(4L, 5L), List.of(), List.of(), List.of(2L, 3L));

    private static TestCluster joint() {
        Membership joint =
                new Membership(new TreeSet<>(List.of(1L, 4L, 5L)), new TreeSet<>(List.of(1L, 2L, 3L)), new TreeSet<>());
        TestCluster cluster = new TestCluster(joint, c -> c);
        cluster.members()
                .forEach(TestMember::holdApply); // otherwise the leader would leave the joint configuration at once
        return cluster;
    }

    @Test
    void changeOfSeveralVotersUsesAJointConfiguration() {
        TestCluster cluster = new TestCluster(Membership.ofVoters(1L, 2L, 3L), c -> c, 4L, 5L);
        cluster.elect(1);
        assertTrue(cluster.member(1).change(REPLACE_TWO).accepted());
        cluster.member(1).holdApply();
        cluster.settle();
        assertEquals(
                new Membership(new TreeSet<>(List.of(1L, 4L, 5L)), new TreeSet<>(List.of(1L, 2L, 3L)), new TreeSet<>()),
                cluster.member(2).driver().status().membership());
        cluster.member(1).releaseApply();
        cluster.run(3);
        assertEquals(
                Membership.ofVoters(1L, 4L, 5L),
                cluster.member(1).driver().status().membership());
    }

    @Test
    void entriesAreReplicatedToTheServersOfBothConfigurations() {
        TestCluster cluster = joint();
        cluster.elect(1);
        cluster.member(1).propose("a");
        assertEquals(
                List.of(2L, 3L, 4L, 5L),
                cluster.intercept().stream().map(Message::to).sorted().toList());
    }

    @Test
    void anyServerOfEitherConfigurationMayLead() {
        for (long id = 1; id <= 5; id++) {
            TestCluster cluster = joint();
            cluster.elect(id);
            assertTrue(cluster.member(id).leads());
        }
    }

    @Test
    void electionNeedsBothMajorities() {
        TestCluster cluster = joint();
        cluster.isolate(4L, 5L);
        cluster.run(100);
        assertFalse(
                cluster.members().stream().anyMatch(TestMember::leads), "1, 2 and 3 are no majority of the new voters");
        cluster.heal();
        cluster.isolate(2L, 3L);
        cluster.run(100);
        assertFalse(
                cluster.members().stream().anyMatch(TestMember::leads), "1, 4 and 5 are no majority of the old voters");
        cluster.heal();
        cluster.isolate(3L, 5L);
        cluster.run(100);
        assertTrue(cluster.members().stream().anyMatch(TestMember::leads), "1, 2 and 4 are a majority of both");
    }

    @Test
    void commitmentNeedsBothMajorities() {
        for (List<Long> partitioned : List.of(List.of(2L, 3L), List.of(4L, 5L))) {
            TestCluster cluster = joint();
            cluster.elect(1);
            cluster.isolate(partitioned.toArray(new Long[0]));
            long commit = cluster.member(1).driver().status().commit();
            cluster.member(1).propose("a");
            cluster.settle();
            assertEquals(commit, cluster.member(1).driver().status().commit());
        }
    }

    @Test
    void voteRequestsAreIgnoredDuringLeaderContact() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.run(3);
        cluster.member(2).receive(new Message.VoteRequest(3, 2, 7, 100, 6, false));
        assertEquals(1, cluster.member(2).term());
        cluster.member(2).tick(10);
        cluster.member(2).receive(new Message.VoteRequest(3, 2, 7, 100, 6, false));
        assertEquals(7, cluster.member(2).term());
    }
}
