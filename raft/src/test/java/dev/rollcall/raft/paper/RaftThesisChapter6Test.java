package dev.rollcall.raft.paper;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.ProposeResult;
import dev.rollcall.raft.testcluster.TestCluster;
import org.junit.jupiter.api.Test;

/**
 * Tests the statements of the Raft thesis, chapter 6: clients. Discovery (6.1) and sessions (6.3) are not part of
 * consensus; lease reads (6.4.1) are not implemented.
 */
class RaftThesisChapter6Test {
    @Test
    void section62NonLeadersRejectProposalsAndNameTheLeader() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        assertEquals(ProposeResult.NOT_LEADER, cluster.member(3).propose("a"));
        assertEquals(1, cluster.member(3).leader());
    }

    @Test
    void section62FollowersClearTheLeaderAfterATimeoutOrANewTerm() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.isolate(3L);
        cluster.member(3).tick(20);
        assertEquals(0, cluster.member(3).leader());
        cluster.member(2).receive(new Message.VoteResponse(3, 2, 9, false));
        assertEquals(0, cluster.member(2).leader());
    }

    @Test
    void section64ReadIndexIsTheCommitIndexWhenTheRoundBegins() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.member(1).read(1);
        cluster.member(1).propose("a");
        cluster.settle();
        assertEquals(1L, cluster.member(1).readResult(1), "the read does not cover a later proposal");
        cluster.member(1).read(2);
        cluster.settle();
        assertEquals(2L, cluster.member(1).readResult(2));
    }

    @Test
    void section64EarlierResponsesDoNotConfirmARead() {
        TestCluster cluster = TestCluster.ledByFirst(5);
        cluster.run(5);
        cluster.lose(m -> m.to() == 1);
        cluster.member(1).read(1);
        cluster.settle();
        assertNull(cluster.member(1).readResult(1));
    }

    @Test
    void section64FollowersForwardReadsToTheLeader() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.member(1).propose("a");
        cluster.settle();
        cluster.member(2).read(1);
        cluster.settle();
        assertEquals(2L, cluster.member(2).readResult(1));
    }
}
