package dev.rollcall.raft.paper;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.raft.core.ProposeResult;
import dev.rollcall.raft.testcluster.TestCluster;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the statements of the Raft paper, section 8: client interaction. Detecting duplicate commands is the task of
 * the state machine, not of consensus.
 */
class RaftPaperSection8Test {
    @Test
    void nonLeaderRejectsProposalsAndNamesTheLeader() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        assertEquals(ProposeResult.NOT_LEADER, cluster.member(2).propose("a"));
        assertEquals(1, cluster.member(2).driver().softState().leader());
    }

    @Test
    void leaderStartsItsTermWithAnEmptyEntry() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        assertEquals(EntryKind.NOOP, cluster.member(3).disk().entry(1).kind());
        assertEquals(1, cluster.member(3).disk().entry(1).term());
    }

    @Test
    void readsDoNotWriteToTheLog() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        for (int i = 1; i <= 20; i++) {
            cluster.member(1 + i % 3).read(i);
        }
        cluster.settle();
        for (int i = 1; i <= 20; i++) {
            assertEquals(1L, cluster.member(1 + i % 3).readResult(i));
        }
        assertEquals(1, cluster.member(1).driver().status().lastIndex());
    }

    @Test
    void committedCommandSurvivesALeaderCrashBeforeTheResponse() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.member(1).propose("a");
        cluster.deliver();
        cluster.finishWork();
        cluster.member(1).crash();
        cluster.intercept();
        cluster.member(3).tick(10);
        cluster.elect(2);
        assertEquals(List.of("a"), cluster.member(3).appliedCommands());
    }
}
