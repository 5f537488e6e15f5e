package dev.rollcall.raft.paper;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.MembershipChange;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.testcluster.TestCluster;
import dev.rollcall.raft.testcluster.TestMember;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the statements of the Raft thesis, chapter 4: changes of one server at a time, their risks, and arbitrary
 * changes.
 */
class RaftThesisChapter4Test {
    @Test
    void section41ServersAcceptLeadersOutsideTheirConfiguration() {
        // A new member has an empty configuration and must accept entries from an unknown leader.
        TestCluster cluster = new TestCluster(Membership.ofVoters(1L), c -> c, 2L);
        cluster.run(2);
        cluster.member(1).change(MembershipChange.addVoter(2));
        cluster.run(3);
        assertEquals(
                Membership.ofVoters(1L, 2L), cluster.member(2).driver().status().membership());
    }

    @Test
    void section41ServersVoteForCandidatesOutsideTheirConfiguration() {
        TestCluster cluster = new TestCluster(Membership.ofVoters(1L, 2L, 3L), c -> c);
        cluster.member(2).receive(new Message.VoteRequest(9, 2, 1, 0, 0, false));
        cluster.finishWork();
        assertEquals(List.of(new Message.VoteResponse(2, 9, 1, true)), cluster.intercept());
    }

    @Test
    void section41ServerOutsideItsOwnConfigurationDoesNotCampaign() {
        TestCluster cluster = new TestCluster(Membership.ofVoters(1L, 2L), c -> c, 3L);
        cluster.member(3).tick(200);
        assertEquals(Role.FOLLOWER, cluster.member(3).role());
        assertEquals(List.of(), cluster.intercept());
    }

    @Test
    void section421LearnersDoNotCountTowardsAQuorum() {
        TestCluster cluster = new TestCluster(Membership.of(List.of(1L, 2L), List.of(3L, 4L, 5L)), c -> c);
        cluster.elect(1);
        cluster.isolate(2L);
        cluster.member(1).propose("a");
        cluster.settle();
        assertEquals(List.of(), cluster.member(1).appliedCommands());
        cluster.member(1).tick(20);
        assertFalse(cluster.member(1).leads());
    }

    @Test
    void section423PreVoteAloneIsNotSufficient() {
        // The leader has not notified 4 of its removal, and the log of 4 is as up-to-date as that of 2: only the
        // contact with the leader prevents an election.
        TestCluster cluster = TestCluster.ledByFirst(4);
        cluster.lose(m -> m.to() == 4 || m.from() == 4);
        cluster.member(1).change(MembershipChange.remove(4));
        cluster.settle();
        cluster.heal();
        cluster.run(200);
        cluster.member(4).tick(40);
        cluster.settle();
        assertTrue(cluster.member(1).leads());
        assertEquals(1, cluster.member(4).term());
    }

    @Test
    void section44ClusterStaysAvailableWhileEveryServerIsReplaced() {
        TestCluster cluster = new TestCluster(Membership.ofVoters(1L, 2L, 3L), c -> c, 4L, 5L, 6L);
        cluster.elect(1);
        int done = 0;
        for (long old = 1; old <= 3; old++) {
            TestMember leader = leader(cluster);
            assertTrue(leader.change(MembershipChange.of(List.of(old + 3), List.of(), List.of(), List.of(old)))
                    .accepted());
            cluster.run(30);
            leader(cluster).propose("c" + old);
            cluster.run(2);
            done++;
        }
        assertEquals(3, done);
        assertEquals(
                Membership.ofVoters(4L, 5L, 6L),
                leader(cluster).driver().status().membership());
        assertEquals(List.of("c1", "c2", "c3"), leader(cluster).appliedCommands());
    }

    private static TestMember leader(TestCluster cluster) {
        return cluster.members().stream().filter(TestMember::leads).findFirst().orElseThrow();
    }
}
