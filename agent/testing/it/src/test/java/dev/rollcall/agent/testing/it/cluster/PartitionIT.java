package dev.rollcall.agent.testing.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.rollcall.agent.store.peer.PeerProxy.Fate;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.ProxiedCluster;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests three voters with link failures under load: in one or both directions, temporary, or by closed connections. A stable
 * leader must be elected each time and terms must stop increasing. After the links are restored, all members must have equal
 * state with all acknowledged writes.
 */
@LongTest
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PartitionIT {
    private static final int VOTERS = 3;

    @SuppressWarnings("NullAway.Init")
    private ProxiedCluster cluster;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        cluster = new ProxiedCluster(directory, VOTERS);
        cluster.start();
    }

    @AfterAll
    void close() {
        cluster.close();
    }

    @Test
    void toleratesFollowerThatCannotSend() throws Exception {
        try (NetworkFaultScenario s = new NetworkFaultScenario(cluster, "a follower that cannot send")) {
            int isolated = s.follower();
            cluster.set(Fate.DROP, (from, to) -> from == isolated);
            assertNotEquals(isolated, s.awaitStable().leader());
            s.healAndVerify();
        }
    }

    @Test
    void toleratesFollowerThatCannotReceive() throws Exception {
        try (NetworkFaultScenario s = new NetworkFaultScenario(cluster, "a follower that cannot receive")) {
            int isolated = s.follower();
            cluster.set(Fate.DROP, (from, to) -> to == isolated);
            assertNotEquals(isolated, s.awaitStable().leader());
            s.healAndVerify();
        }
    }

    @Test
    void replacesLeaderThatCannotSend() throws Exception {
        try (NetworkFaultScenario s = new NetworkFaultScenario(cluster, "a leader that cannot send")) {
            cluster.set(Fate.DROP, (from, to) -> from == s.leader());
            ClusterStability.StableState stable = s.awaitStable();
            assertNotEquals(s.leader(), stable.leader());
            // The old leader receives messages from its successor and follows it.
            assertEquals(stable.leader(), cluster.leaderReportedBy(s.leader()));
            s.healAndVerify();
        }
    }

    /** The followers still receive heartbeats and do not vote. Only the leader's check-quorum makes an election possible. */
    @Test
    void replacesLeaderThatCannotReceive() throws Exception {
        try (NetworkFaultScenario s = new NetworkFaultScenario(cluster, "a leader that cannot receive")) {
            cluster.set(Fate.DROP, (from, to) -> to == s.leader());
            assertNotEquals(s.leader(), s.awaitStable().leader());
            assertNotEquals(s.leader(), cluster.leaderReportedBy(s.leader()), "the old leader has stepped down");
            s.healAndVerify();
        }
    }

    /**
     * The failure of Cloudflare's outage in November 2020: two members are disconnected from each other but both connected
     * to a third.
     */
    @Test
    void servesChain() throws Exception {
        try (NetworkFaultScenario s = new NetworkFaultScenario(cluster, "a chain")) {
            int end = s.follower();
            cluster.cut((a, b) -> a == s.leader() && b == end);
            s.awaitStable();
            s.healAndVerify();
        }
    }

    @Test
    void replacesLeaderWithClosedConnections() throws Exception {
        try (NetworkFaultScenario s = new NetworkFaultScenario(cluster, "a leader whose connections are closed")) {
            cluster.set(Fate.RESET, (from, to) -> from == s.leader() || to == s.leader());
            assertNotEquals(s.leader(), s.awaitStable().leader());
            s.healAndVerify();
        }
    }

    /** Delayed messages from the old leader arrive after the next leader has been elected. */
    @Test
    void replacesLeaderWithDelayedMessages() throws Exception {
        try (NetworkFaultScenario s = new NetworkFaultScenario(cluster, "a leader with delayed messages")) {
            cluster.set(Fate.STALL, (from, to) -> from == s.leader());
            assertNotEquals(s.leader(), s.awaitStable().leader());
            s.healAndVerify();
        }
    }

    /** The latency exceeds the heartbeat interval, but a round trip is well below the election timeout. */
    @Test
    void toleratesSlowLinks() throws Exception {
        try (NetworkFaultScenario s = new NetworkFaultScenario(cluster, "slow links")) {
            cluster.delay(ProxiedCluster.ELECTION_MS / 5, (from, to) -> true);
            assertEquals(Set.of(0, 1, 2), s.awaitStable().served());
            s.healAndVerify();
        }
    }

    @Test
    void replacesPausedLeaderBehindCutLink() throws Exception {
        try (NetworkFaultScenario s = new NetworkFaultScenario(cluster, "a leader paused behind a cut link")) {
            int other = s.follower();
            cluster.cut((a, b) -> a == s.leader() && b == other);
            cluster.pause(s.leader());
            assertNotEquals(s.leader(), s.awaitStable().leader());
            cluster.resume(s.leader());
            s.awaitStable();
            s.healAndVerify();
        }
    }

    /**
     * The member knows no leader, and its handshakes get no response. It must not disturb the others, and must rejoin after
     * the links are restored.
     */
    @Test
    void toleratesMemberThatStartsIsolated() throws Exception {
        try (NetworkFaultScenario s = new NetworkFaultScenario(cluster, "a member that starts isolated")) {
            int isolated = s.follower();
            cluster.agent(isolated).kill();
            cluster.set(Fate.DROP, (from, to) -> from == isolated || to == isolated);
            cluster.agent(isolated).start();
            assertNotEquals(isolated, s.awaitStable().leader());
            s.healAndVerify();
        }
    }
}
