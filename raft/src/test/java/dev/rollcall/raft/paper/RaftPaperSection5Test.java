package dev.rollcall.raft.paper;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.raft.core.HardState;
import dev.rollcall.raft.core.LogWrite;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.ProgressState;
import dev.rollcall.raft.core.RaftConfig;
import dev.rollcall.raft.core.RaftStatus;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.sim.DurableLog;
import dev.rollcall.raft.testcluster.TestCluster;
import dev.rollcall.raft.testcluster.TestMember;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the statements of the Raft paper, section 5: the basic algorithm. */
class RaftPaperSection5Test {
    private static final long TERM = 5;

    /** Starts a member of a three-member cluster with a log of entries in these terms. */
    private static TestMember memberWithLog(TestCluster cluster, long id, long term, long... terms) {
        DurableLog disk = new DurableLog();
        List<Entry> entries = new ArrayList<>();
        for (long of : terms) {
            entries.add(new Entry(entries.size() + 1L, of, EntryKind.NORMAL, new byte[] {(byte) of}));
        }
        disk.write(new LogWrite(1, new HardState(term, 0, 0), entries));
        cluster.member(id).startFrom(disk);
        return cluster.member(id);
    }

    private static List<Message> sentMessages(TestCluster cluster) {
        cluster.finishWork();
        return cluster.intercept();
    }

    private static long leaders(TestCluster cluster) {
        return cluster.members().stream().filter(TestMember::leads).count();
    }

    @Nested
    class Section51Basics {
        @Test
        void serversBeginAsFollowers() {
            TestCluster.of(5).members().forEach(m -> assertEquals(Role.FOLLOWER, m.role()));
        }

        @Test
        void followersArePassiveUntilAnElectionTimeout() {
            TestCluster cluster = TestCluster.of(3);
            cluster.member(2).tick(9);
            assertEquals(List.of(), sentMessages(cluster));
        }

        @ParameterizedTest
        @ValueSource(ints = {1, 2, 3, 4, 5, 7})
        void aTermHasAtMostOneLeader(int voters) {
            TestCluster cluster = TestCluster.of(voters);
            Map<Long, Long> leaders = new TreeMap<>();
            for (int i = 0; i < 300; i++) {
                cluster.run(1);
                if (i % 50 == 49) {
                    cluster.isolate(1L + i / 50 % voters);
                }
                for (TestMember member : cluster.members()) {
                    if (member.leads()) {
                        assertEquals(
                                member.id(),
                                leaders.computeIfAbsent(member.term(), t -> member.id()),
                                () -> "term " + member.term());
                    }
                }
            }
            assertFalse(leaders.isEmpty());
        }

        static Stream<Message> messagesOfTerm9() {
            return Stream.of(
                    new Message.VoteRequest(2, 1, 9, 0, 0, true),
                    new Message.VoteResponse(2, 1, 9, false),
                    new Message.PreVoteResponse(2, 1, 9, 1, false, 0, 0),
                    new Message.AppendRequest(2, 1, 9, 0, 0, 0, List.of()),
                    new Message.AppendResponse(2, 1, 9, false, 1, 0, 0),
                    new Message.HeartbeatRequest(2, 1, 9, 0, 0),
                    new Message.HeartbeatResponse(2, 1, 9, 0),
                    new Message.ReadIndexRequest(2, 1, 9, 1),
                    new Message.ReadIndexResponse(2, 1, 9, 1, 0),
                    new Message.SnapshotResponse(2, 1, 9, 1, 1, 0, false));
        }

        @ParameterizedTest
        @MethodSource("messagesOfTerm9")
        void leaderThatSeesALargerTermBecomesAFollower(Message message) {
            TestCluster cluster = TestCluster.ledByFirst(3);
            cluster.member(1).receive(message);
            assertEquals(Role.FOLLOWER, cluster.member(1).role());
            assertEquals(9, cluster.member(1).term());
        }

        @ParameterizedTest
        @MethodSource("messagesOfTerm9")
        void candidateThatSeesALargerTermBecomesAFollower(Message message) {
            TestCluster cluster = TestCluster.of(3);
            cluster.member(1).receive(new Message.TimeoutNow(2, 1, 0));
            assertEquals(Role.CANDIDATE, cluster.member(1).role());
            cluster.member(1).receive(message);
            assertEquals(Role.FOLLOWER, cluster.member(1).role());
            assertEquals(9, cluster.member(1).term());
        }

        @Test
        void staleRequestsAreRejectedWithTheCurrentTerm() {
            TestCluster cluster = TestCluster.of(3);
            TestMember two = memberWithLog(cluster, 2, TERM, 1);
            two.receive(new Message.AppendRequest(1, 2, TERM - 1, 1, 1, 1, List.of()));
            two.receive(new Message.VoteRequest(3, 2, TERM - 1, 9, 4, false));
            assertEquals(
                    List.of(new Message.HeartbeatResponse(2, 1, TERM, 0), new Message.VoteResponse(2, 3, TERM, false)),
                    sentMessages(cluster));
            assertEquals(0, two.driver().status().commit());
            assertEquals(0, two.vote());
        }

        @Test
        void candidatesRetryVoteRequests() {
            TestCluster cluster = TestCluster.of(3);
            cluster.member(1).receive(new Message.TimeoutNow(2, 1, 0));
            assertEquals(2, sentMessages(cluster).size());
            cluster.member(1).tick(1);
            assertEquals(2, sentMessages(cluster).size());
        }

        @Test
        void requestsAreIdempotent() {
            TestCluster cluster = TestCluster.of(3);
            TestMember two = cluster.member(2);
            Entry entry = new Entry(1, 1, EntryKind.NORMAL, new byte[] {7});
            Message append = new Message.AppendRequest(1, 2, 1, 0, 0, 0, List.of(entry));
            two.receive(append);
            List<Message> first = sentMessages(cluster);
            RaftStatus status = two.driver().status();
            two.receive(append);
            assertEquals(first, sentMessages(cluster));
            assertEquals(status, two.driver().status());
        }
    }

    @Nested
    class Section52LeaderElection {
        @Test
        void heartbeatsKeepFollowersFromCampaigning() {
            TestCluster cluster = TestCluster.ledByFirst(5);
            cluster.run(300);
            assertTrue(cluster.member(1).leads());
            assertEquals(1, cluster.member(1).term());
        }

        @Test
        void followerStartsElectionAfterTimeout() {
            TestCluster cluster = TestCluster.of(3);
            cluster.member(2).tick(20);
            cluster.settle();
            assertTrue(cluster.member(2).leads());
        }

        @Test
        void candidateIncrementsTermVotesForItselfAndRequestsVotes() {
            TestCluster cluster = TestCluster.of(3);
            TestMember one = memberWithLog(cluster, 1, TERM, 1, 3);
            one.receive(new Message.TimeoutNow(2, 1, TERM));
            assertEquals(TERM + 1, one.term());
            assertEquals(1, one.vote());
            assertEquals(
                    List.of(
                            new Message.VoteRequest(1, 2, TERM + 1, 2, 3, true),
                            new Message.VoteRequest(1, 3, TERM + 1, 2, 3, true)),
                    sentMessages(cluster));
        }

        @ParameterizedTest
        @CsvSource({
            "3, 0, 0, CANDIDATE",
            "3, 1, 0, LEADER",
            "3, 0, 1, CANDIDATE",
            "3, 0, 2, FOLLOWER",
            "5, 1, 0, CANDIDATE",
            "5, 2, 0, LEADER",
            "5, 1, 2, CANDIDATE",
            "5, 1, 3, FOLLOWER",
            "5, 2, 2, LEADER",
            "4, 1, 1, CANDIDATE",
            "4, 2, 0, LEADER",
            "4, 1, 2, FOLLOWER",
            "7, 3, 3, LEADER",
            "7, 2, 4, FOLLOWER"
        })
        void candidateWinsWithAMajorityOfTheWholeCluster(int voters, int yes, int no, Role then) {
            TestCluster cluster = TestCluster.of(voters);
            TestMember one = cluster.member(1);
            one.receive(new Message.TimeoutNow(2, 1, 0));
            cluster.finishWork();
            for (long from = 2; from < 2 + yes + no; from++) {
                one.receive(new Message.VoteResponse(from, 1, 1, from < 2 + yes));
            }
            assertEquals(then, one.role());
        }

        @Test
        void eachServerVotesForAtMostOneCandidateFirstComeFirstServed() {
            TestCluster cluster = TestCluster.of(3);
            cluster.member(2).receive(new Message.VoteRequest(3, 2, 1, 0, 0, false));
            cluster.member(2).receive(new Message.VoteRequest(1, 2, 1, 9, 1, false));
            assertEquals(
                    List.of(new Message.VoteResponse(2, 1, 1, false), new Message.VoteResponse(2, 3, 1, true)),
                    sentMessages(cluster).stream()
                            .sorted((a, b) -> Long.compare(a.to(), b.to()))
                            .toList());
        }

        @ParameterizedTest
        @ValueSource(longs = {1, 2})
        void candidateRecognizesALeaderWhoseTermIsAtLeastItsOwn(long term) {
            TestCluster cluster = TestCluster.of(3);
            cluster.member(1).receive(new Message.TimeoutNow(2, 1, 0));
            cluster.member(1).receive(new Message.AppendRequest(3, 1, term, 0, 0, 0, List.of()));
            assertEquals(Role.FOLLOWER, cluster.member(1).role());
            assertEquals(3, cluster.member(1).leader());
        }

        @Test
        void candidateRejectsALeaderWithASmallerTermAndRemainsCandidate() {
            TestCluster cluster = TestCluster.of(3);
            TestMember one = memberWithLog(cluster, 1, TERM, 1);
            one.receive(new Message.TimeoutNow(2, 1, TERM));
            one.receive(new Message.AppendRequest(3, 1, TERM, 1, 1, 1, List.of()));
            assertEquals(Role.CANDIDATE, one.role());
            assertTrue(sentMessages(cluster).contains(new Message.HeartbeatResponse(1, 3, TERM + 1, 0)));
        }

        @Test
        void electionTimeoutsAreRandomizedOverTheWholeRange() {
            TreeSet<Integer> drawn = new TreeSet<>();
            TestCluster cluster = TestCluster.of(3);
            TestMember one = cluster.member(1);
            for (int i = 0; i < 300; i++) {
                one.receive(new Message.HeartbeatRequest(2, 1, 1, 0, 0));
                cluster.finishWork();
                int ticks = 0;
                while (one.role() == Role.FOLLOWER && ticks <= 20) {
                    one.tick(1);
                    ticks++;
                }
                drawn.add(ticks);
            }
            assertEquals(10, drawn.first());
            assertEquals(20, drawn.last());
            assertEquals(11, drawn.size());
        }

        @Test
        void randomizedTimeoutsAvoidSplitVotes() {
            TestCluster cluster = TestCluster.of(5);
            cluster.run(40);
            assertEquals(1, leaders(cluster));
            assertTrue(
                    cluster.member(1).term() <= 2,
                    () -> "term " + cluster.member(1).term());
        }
    }

    @Nested
    class Section53LogReplication {
        @Test
        void leaderAppendsAndSendsToAllInParallel() {
            TestCluster cluster = TestCluster.ledByFirst(5);
            cluster.member(1).propose("a");
            List<Message> sent = sentMessages(cluster);
            assertEquals(
                    List.of(2L, 3L, 4L, 5L),
                    sent.stream().map(Message::to).sorted().toList());
            sent.forEach(
                    m -> assertEquals(1, ((Message.AppendRequest) m).entries().size()));
        }

        @ParameterizedTest
        @CsvSource({"1, 0, true", "3, 0, false", "3, 1, true", "4, 1, false", "4, 2, true", "5, 1, false", "5, 2, true"
        })
        void entryIsCommittedOnceReplicatedToAMajority(int voters, int responses, boolean committed) {
            TestCluster cluster = TestCluster.ledByFirst(voters);
            cluster.member(1).propose("a");
            cluster.finishWork();
            for (long from = 2; from < 2 + responses; from++) {
                cluster.member(1).receive(new Message.AppendResponse(from, 1, 1, false, 2, 0, 0));
            }
            cluster.finishWork();
            assertEquals(committed ? List.of("a") : List.of(), cluster.member(1).appliedCommands());
        }

        @Test
        void commitIncludesPrecedingEntries() {
            // Entries of earlier leaders are committed together with the new leader's first entry.
            TestCluster cluster = TestCluster.of(3);
            for (long id = 1; id <= 3; id++) {
                memberWithLog(cluster, id, TERM, 1, 2, 4);
            }
            cluster.elect(1);
            cluster.members().forEach(m -> assertEquals(4, m.appliedEntries().size()));
        }

        @Test
        void appendsCarryTheCommitIndex() {
            TestCluster cluster = TestCluster.ledByFirst(3);
            cluster.member(1).propose("a");
            cluster.settle();
            cluster.member(1).propose("b");
            for (Message message : sentMessages(cluster)) {
                assertEquals(2, ((Message.AppendRequest) message).commit());
            }
        }

        @Test
        void followersApplyInTheOrderOfTheLog() {
            TestCluster cluster = TestCluster.ledByFirst(3);
            cluster.member(1).propose("a", "b", "c");
            cluster.settle();
            cluster.members().forEach(m -> assertEquals(List.of("a", "b", "c"), m.appliedCommands()));
        }

        @Test
        void leaderRetriesAppendsUntilFollowersAreUpToDate() {
            TestCluster cluster = TestCluster.ledByFirst(3);
            cluster.isolate(3L);
            cluster.member(1).propose("a");
            cluster.run(50);
            assertEquals(List.of("a"), cluster.member(1).appliedCommands(), "the commit does not wait for member 3");
            cluster.heal();
            cluster.run(3);
            assertEquals(List.of("a"), cluster.member(3).appliedCommands());
        }

        /** Previous index and term, and whether a log with terms 1, 2, 2 accepts the append. */
        @ParameterizedTest
        @CsvSource({"0, 0, true", "1, 1, true", "3, 2, true", "1, 2, false", "3, 1, false", "4, 2, false"})
        void followerRejectsEntriesWithoutMatchingPredecessor(long prevIndex, long prevTerm, boolean accepted) {
            TestCluster cluster = TestCluster.of(3);
            TestMember two = memberWithLog(cluster, 2, TERM, 1, 2, 2);
            two.receive(new Message.AppendRequest(1, 2, TERM, prevIndex, prevTerm, 0, List.of()));
            Message.AppendResponse response =
                    (Message.AppendResponse) sentMessages(cluster).get(0);
            assertEquals(accepted, !response.rejected());
            assertEquals(prevIndex, response.index());
        }

        /** Previous index, terms of the appended entries, and the resulting terms of a log that had terms 1, 2, 2. */
        @ParameterizedTest
        @CsvSource({
            "3, '3', '1 2 2 3'",
            "1, '3', '1 3'",
            "1, '3 4', '1 3 4'",
            "0, '1', '1 2 2'",
            "1, '2', '1 2 2'",
            "0, '3', '3'",
            "2, '2 4', '1 2 2 4'",
            "1, '2 2', '1 2 2'"
        })
        void followerDeletesOnlyConflictingEntries(long prevIndex, String given, String then) {
            TestCluster cluster = TestCluster.of(3);
            TestMember two = memberWithLog(cluster, 2, TERM, 1, 2, 2);
            List<Entry> entries = new ArrayList<>();
            for (String term : given.split(" ", -1)) {
                long index = prevIndex + 1 + entries.size();
                entries.add(new Entry(index, Long.parseLong(term), EntryKind.NORMAL, new byte[0]));
            }
            long prevTerm = prevIndex == 0 ? 0 : prevIndex == 1 ? 1 : 2;
            two.receive(new Message.AppendRequest(1, 2, TERM, prevIndex, prevTerm, 0, entries));
            cluster.finishWork();
            assertEquals(
                    then,
                    String.join(
                            " ",
                            LongStream.rangeClosed(1, two.disk().lastIndex())
                                    .mapToObj(i ->
                                            String.valueOf(two.disk().entry(i).term()))
                                    .toList()));
        }

        @Test
        void newLeaderInitializesNextIndexAfterItsLastEntry() {
            TestCluster cluster = TestCluster.of(3);
            for (long id = 1; id <= 3; id++) {
                memberWithLog(cluster, id, TERM, 1, 2, 2);
            }
            cluster.lose(m -> m instanceof Message.AppendRequest);
            cluster.elect(1);
            for (RaftStatus.Follower follower :
                    cluster.member(1).driver().status().followers()) {
                assertEquals(ProgressState.PROBE, follower.state());
                assertEquals(4, follower.next());
            }
        }

        @Test
        void leaderNeverOverwritesItsOwnLog() {
            TestCluster cluster = TestCluster.ledByFirst(3);
            cluster.member(1).propose("a");
            Entry other = new Entry(2, 1, EntryKind.NORMAL, new byte[0]);
            Message append = new Message.AppendRequest(2, 1, 1, 1, 1, 2, List.of(other));
            assertThrows(RuntimeException.class, () -> cluster.member(1).receive(append), "two leaders in one term");
        }

        @Test
        void slowFollowersDoNotDelayCommits() {
            TestCluster cluster = TestCluster.ledByFirst(5);
            cluster.member(4).holdDisk();
            cluster.isolate(5L);
            cluster.member(1).propose("a");
            cluster.settle();
            assertEquals(List.of("a"), cluster.member(1).appliedCommands());
        }
    }

    @Nested
    class Section54Safety {
        /** Last index and term of the candidate's log, compared with a log that ends with index 3 in term 2. */
        @ParameterizedTest
        @CsvSource({"3, 2, true", "4, 2, true", "2, 2, false", "1, 3, true", "9, 1, false", "3, 1, false", "0, 0, false"
        })
        void voteRequiresAnUpToDateLog(long lastIndex, long lastTerm, boolean granted) {
            TestCluster cluster = TestCluster.of(3);
            memberWithLog(cluster, 2, TERM, 1, 2, 2)
                    .receive(new Message.VoteRequest(1, 2, TERM, lastIndex, lastTerm, false));
            assertEquals(List.of(new Message.VoteResponse(2, 1, TERM, granted)), sentMessages(cluster));
        }

        @Test
        void everyLaterLeaderHasEveryCommittedEntry() {
            TestCluster cluster = TestCluster.ledByFirst(5);
            List<String> acknowledged = new ArrayList<>();
            long leader = 1;
            for (int round = 0; round < 20; round++) {
                String command = "c" + round;
                cluster.member(leader).propose(command);
                cluster.settle();
                if (cluster.member(leader).appliedCommands().contains(command)) {
                    acknowledged.add(command);
                }
                cluster.isolate(leader, 1L + (leader + round) % 5);
                cluster.run(60);
                leader = cluster.members().stream()
                        .filter(TestMember::leads)
                        .mapToLong(TestMember::id)
                        .findFirst()
                        .orElseThrow();
                assertEquals(acknowledged, cluster.member(leader).appliedCommands());
                cluster.heal();
                cluster.run(20);
            }
            assertEquals(20, acknowledged.size());
        }

        @Test
        void serversApplyTheSameEntryAtEachIndex() {
            TestCluster cluster = TestCluster.ledByFirst(3);
            cluster.isolate(1L);
            cluster.member(1).propose("lost");
            cluster.run(60);
            long leader = cluster.member(2).leads() ? 2 : 3;
            cluster.member(leader).propose("kept");
            cluster.heal();
            cluster.run(40);
            cluster.members().forEach(m -> assertEquals(List.of("kept"), m.appliedCommands()));
        }
    }

    @Nested
    class Section56Timing {
        @Test
        void heartbeatIntervalMustBeShorterThanElectionTimeout() {
            assertThrows(
                    IllegalArgumentException.class, () -> RaftConfig.defaults(1).withTicks(10, 10, 20));
        }

        @Test
        void safetyDoesNotDependOnTiming() {
            // Time passes for one member only, then for all at once: no term gets two leaders.
            TestCluster cluster = TestCluster.ledByFirst(3);
            cluster.member(2).tick(500);
            cluster.settle();
            assertTrue(cluster.member(1).leads());
            cluster.members().forEach(m -> m.tick(100));
            cluster.settle();
            cluster.run(60);
            assertEquals(1, leaders(cluster));
        }
    }
}
