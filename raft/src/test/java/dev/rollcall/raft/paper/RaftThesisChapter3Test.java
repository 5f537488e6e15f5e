package dev.rollcall.raft.paper;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.raft.core.HardState;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.ProposeResult;
import dev.rollcall.raft.testcluster.TestCluster;
import dev.rollcall.raft.testcluster.TestMember;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the statements of the Raft thesis, chapter 3, that go beyond section 5 of the paper. */
class RaftThesisChapter3Test {
    @Test
    void section38TermVoteAndLogAreDurableBeforeResponses() {
        TestCluster cluster = TestCluster.of(3);
        TestMember two = cluster.member(2);
        two.holdDisk();
        two.receive(new Message.VoteRequest(1, 2, 3, 0, 0, false));
        two.receive(new Message.AppendRequest(1, 2, 3, 0, 0, 0, List.of()));
        assertEquals(List.of(), cluster.intercept());
        two.releaseDisk();
        assertEquals(new HardState(3, 1, 0), two.disk().hardState());
        assertEquals(2, cluster.intercept().size());
    }

    @Test
    void section38CommitIndexNeedNotBeDurable() {
        // After a restart the commit index is 0 and is learned again from the next leader.
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.member(1).propose("a");
        cluster.settle();
        cluster.members().forEach(TestMember::crash);
        cluster.members().forEach(TestMember::restart);
        cluster.elect(2);
        cluster.members().forEach(m -> assertEquals(3, m.driver().status().commit()));
    }

    @Test
    void section38AppliedIndexIsAsDurableAsTheStateMachine() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.member(1).propose("a");
        cluster.settle();
        cluster.member(2).crashAndRestart();
        cluster.run(3);
        assertEquals(List.of("a"), cluster.member(2).appliedCommands(), "once");
    }

    @Test
    void section310PriorLeaderStopsAcceptingRequests() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.lose(m -> m instanceof Message.TimeoutNow);
        cluster.member(1).step(() -> cluster.member(1).driver().transferLeadership(2));
        assertEquals(ProposeResult.TRANSFERRING, cluster.member(1).propose("a"));
    }

    @Test
    void section310ClusterRecoversFromAFailedTransfer() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.lose(m -> m instanceof Message.VoteRequest);
        cluster.member(1).step(() -> cluster.member(1).driver().transferLeadership(2));
        cluster.settle();
        cluster.heal();
        cluster.run(60);
        assertTrue(cluster.members().stream().anyMatch(TestMember::leads));
    }
}
