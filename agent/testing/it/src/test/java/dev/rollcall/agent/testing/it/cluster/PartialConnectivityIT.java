package dev.rollcall.agent.testing.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.peer.PeerProxy.Fate;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.ProxiedCluster;
import dev.rollcall.agent.testing.it.TestBuild;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests five voters with broken links between some pairs, under load. In each of these networks at least one member can
 * connect to a quorum. A stable leader must be elected, terms must stop increasing, and all members connected to the leader
 * must serve requests.
 */
@LongTest
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PartialConnectivityIT {
    private static final int VOTERS = 5;
    private static final int RANDOM_NETWORKS = Integer.getInteger("links.networks", 2);
    private static final long SEED = TestBuild.SEED;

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

    /**
     * One member is isolated, and the leader is connected to only one follower, which would vote for no other member. With
     * pre-vote but without check-quorum this cluster would stay without a working leader.
     */
    @Test
    void replacesLeaderWithOneFollower() throws Exception {
        try (NetworkFaultScenario s = new NetworkFaultScenario(cluster, "a leader with one follower")) {
            int isolated = s.other(1);
            int remaining = s.other(2);
            cluster.cut((a, b) -> a == isolated || (a == s.leader() && b != remaining));
            ClusterStability.StableState stable = s.awaitStable();
            assertNotEquals(s.leader(), stable.leader());
            assertNotEquals(isolated, stable.leader());
            s.healAndVerify();
        }
    }

    /** All links except those of one follower are cut, so that only this member can reach a quorum. */
    @Test
    void electsHubOfStar() throws Exception {
        try (NetworkFaultScenario s = new NetworkFaultScenario(cluster, "a star")) {
            int hub = s.other(1);
            cluster.cut((a, b) -> a != hub && b != hub);
            ClusterStability.StableState stable = s.awaitStable();
            assertEquals(hub, stable.leader());
            assertEquals(Set.of(0, 1, 2, 3, 4), stable.served());
            s.healAndVerify();
        }
    }

    /** Each member is connected to its two neighbours. */
    @Test
    void servesRing() throws Exception {
        try (NetworkFaultScenario s = new NetworkFaultScenario(cluster, "a ring")) {
            cluster.cut((a, b) -> (a + 1) % VOTERS != b && (b + 1) % VOTERS != a);
            assertEquals(3, s.awaitStable().served().size());
            s.healAndVerify();
        }
    }

    /** Two groups that have only one member in common. */
    @Test
    void servesBridgedGroups() throws Exception {
        try (NetworkFaultScenario s = new NetworkFaultScenario(cluster, "a bridge")) {
            int bridge = s.other(1);
            Set<Integer> near = Set.of(s.leader(), s.other(2), bridge);
            Set<Integer> far = Set.of(s.other(3), s.other(4), bridge);
            cluster.cut((a, b) -> !(near.contains(a) && near.contains(b)) && !(far.contains(a) && far.contains(b)));
            s.awaitStable();
            s.healAndVerify();
        }
    }

    /** Two members cannot receive but can send, so they request pre-votes and votes continuously. */
    @Test
    void ignoresMembersThatCannotReceive() throws Exception {
        try (NetworkFaultScenario s =
                new NetworkFaultScenario(cluster, "the leader and another member cannot receive")) {
            Set<Integer> unreceiving = Set.of(s.leader(), s.other(1));
            cluster.set(Fate.DROP, (from, to) -> unreceiving.contains(to));
            assertEquals(3, s.awaitStable().served().size());
            s.healAndVerify();
        }
    }

    /** Three members are fully connected. Every other direction of a link works or fails at random. */
    @Test
    void servesRandomNetworksWithQuorum() throws Exception {
        Random random = new Random(SEED);
        for (int i = 0; i < RANDOM_NETWORKS; i++) {
            try (NetworkFaultScenario s = new NetworkFaultScenario(cluster, "random network " + i)) {
                List<Integer> members = new ArrayList<>(List.of(0, 1, 2, 3, 4));
                Collections.shuffle(members, random);
                Set<Integer> quorum = Set.copyOf(members.subList(0, 3));
                boolean[] cut = new boolean[VOTERS * VOTERS];
                for (int link = 0; link < cut.length; link++) {
                    boolean keeps = quorum.contains(link / VOTERS) && quorum.contains(link % VOTERS);
                    cut[link] = random.nextBoolean() && !keeps;
                }
                cluster.set(Fate.DROP, (from, to) -> cut[from * VOTERS + to]);
                assertTrue(s.awaitStable().served().size() >= quorum.size(), "test.seed=" + SEED);
                s.healAndVerify();
            }
        }
    }
}
