package dev.rollcall.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.raft.sim.DurableLog;
import dev.rollcall.raft.testcluster.RaftConfigBuilder;
import dev.rollcall.raft.testcluster.TestCluster;
import dev.rollcall.raft.testcluster.TestMember;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class ReplicationTest {
    @Test
    void proposalIsAppliedByAllMembers() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        assertEquals(ProposeResult.ACCEPTED, cluster.member(1).propose("a", "b"));
        cluster.settle();
        for (long id = 1; id <= 3; id++) {
            assertEquals(List.of("a", "b"), cluster.member(id).appliedCommands(), "without waiting for a heartbeat");
        }
    }

    @Test
    void followerRejectsProposals() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        assertEquals(ProposeResult.NOT_LEADER, cluster.member(2).propose("a"));
    }

    @Test
    void leaderCountsItselfOnlyForDurableEntries() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.isolate(3L);
        cluster.member(1).holdDisk();
        cluster.member(1).propose("a");
        cluster.settle();
        assertEquals(List.of(), cluster.member(1).appliedCommands(), "only member 2 has the entry on disk");
        cluster.member(1).releaseDisk();
        cluster.settle();
        assertEquals(List.of("a"), cluster.member(1).appliedCommands());
    }

    @Test
    void commitDoesNotWaitForTheLeadersDisk() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.member(1).holdDisk();
        cluster.member(1).propose("a");
        cluster.settle();
        assertEquals(List.of("a"), cluster.member(1).appliedCommands());
        RaftStatus status = cluster.member(1).driver().status();
        assertTrue(status.log().durable() < status.commit());
    }

    @Test
    void followerAcknowledgesOnlyDurableEntries() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.member(2).holdDisk();
        cluster.member(3).holdDisk();
        cluster.member(1).propose("a");
        cluster.settle();
        assertEquals(List.of(), cluster.member(1).appliedCommands());
        cluster.member(3).releaseDisk();
        cluster.settle();
        assertEquals(List.of("a"), cluster.member(1).appliedCommands());
        cluster.run(2);
        assertEquals(
                List.of("a"),
                cluster.member(2).appliedCommands(),
                "entries may be applied before they are durable locally");
    }

    @Test
    void commitNeverPassesTheLastNewEntry() {
        TestCluster cluster = TestCluster.of(3);
        TestMember two = cluster.member(2);
        DurableLog disk = new DurableLog();
        disk.write(new LogWrite(1, new HardState(1, 0, 0), List.of(entry(1, 1), entry(2, 1), entry(3, 1))));
        two.startFrom(disk);
        two.receive(new Message.AppendRequest(1, 2, 2, 1, 1, 3, List.of()));
        assertEquals(1, two.driver().status().commit());
    }

    @Test
    void batchedProposalsShareOneAppendAndOneWrite() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        TestMember one = cluster.member(1);
        one.holdDisk();
        one.driver().propose(List.of(new byte[1], new byte[2]));
        one.driver().propose(List.of(new byte[3]));
        one.driver().flush();
        assertEquals(1, one.unsynced().size());
        assertEquals(3, one.unsynced().get(0).entries().size());
        assertEquals(2, cluster.intercept().size());
    }

    @Test
    void laggingFollowerReceivesEntriesFromDisk() {
        TestCluster cluster = new TestCluster(
                Membership.ofVoters(1L, 2L, 3L),
                c -> RaftConfigBuilder.withFlow(c, 500, 8, 4_000).withMemory(1 << 20, 300, 200));
        cluster.elect(1);
        cluster.isolate(3L);
        for (int i = 0; i < 100; i++) {
            cluster.member(1).propose("command " + i);
            cluster.settle();
        }
        cluster.heal();
        cluster.run(10);
        assertEquals(cluster.member(1).appliedCommands(), cluster.member(3).appliedCommands());
        assertEquals(100, cluster.member(3).appliedCommands().size());
    }

    @Test
    void stalledDiskDoesNotAccumulateResponses() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.member(2).holdDisk();
        cluster.member(1).propose("a");
        cluster.run(50);
        cluster.intercept();
        cluster.member(2).releaseDisk();
        long responses = cluster.intercept().stream()
                .filter(m -> m instanceof Message.AppendResponse)
                .count();
        assertEquals(1, responses);
    }

    @Test
    void heartbeatBeyondTheLogIsAnInvariantViolation() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        Message claim = new Message.HeartbeatRequest(1, 2, 1, 50, 0);
        assertThrows(RaftInvariantException.class, () -> cluster.member(2).receive(claim));
    }

    @Test
    void commitNoticeBeyondTheLogIsAnInvariantViolation() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        Message claim = new Message.CommitNotice(1, 2, 1, 50);
        assertThrows(RaftInvariantException.class, () -> cluster.member(2).receive(claim));
    }

    @Test
    void commitNoticesHaveNoResponse() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        List<Message> messages = new ArrayList<>();
        cluster.lose(m -> {
            messages.add(m);
            return false;
        });
        cluster.member(1).propose("a");
        cluster.settle();
        for (long id = 2; id <= 3; id++) {
            assertEquals(
                    List.of("AppendRequest", "AppendResponse", "CommitNotice"),
                    messageTypesOf(messages, id),
                    "a commit notice has no response");
        }
    }

    @Test
    void nextHeartbeatReplacesALostCommitNotice() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.lose(m -> m instanceof Message.CommitNotice);
        cluster.member(1).propose("a");
        cluster.settle();
        assertEquals(List.of(), cluster.member(2).appliedCommands());
        cluster.run(1);
        assertEquals(List.of("a"), cluster.member(2).appliedCommands());
    }

    private static List<String> messageTypesOf(List<Message> messages, long follower) {
        return messages.stream()
                .filter(m -> m.from() == follower || m.to() == follower)
                .map(m -> m.getClass().getSimpleName())
                .toList();
    }

    @Test
    void committedEntriesAreNeverDeleted() {
        TestCluster cluster = TestCluster.ledByFirst(3);
        cluster.member(1).propose("a");
        cluster.settle();
        Message other = new Message.AppendRequest(3, 2, 9, 1, 1, 0, List.of(entry(2, 9)));
        assertThrows(RaftInvariantException.class, () -> cluster.member(2).receive(other));
    }

    @Test
    void recoveredLogMustBeComplete() {
        DurableLog disk = new DurableLog();
        disk.write(new LogWrite(1, new HardState(1, 0, 5), List.of(entry(1, 1))));
        TestCluster cluster = new TestCluster(Membership.ofVoters(1L), UnaryOperator.identity());
        assertThrows(RaftInvariantException.class, () -> cluster.member(1).startFrom(disk));
    }

    private static Entry entry(long index, long term) {
        return new Entry(index, term, EntryKind.NORMAL, new byte[] {(byte) term});
    }
}
