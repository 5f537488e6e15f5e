package dev.rollcall.agent.store.autopilot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** A dead voter is replaced after 60 s. */
class VoterPlanTest {
    private static final int DEAD_S = 60;
    private final SimulatedCluster cluster = new SimulatedCluster(3, DEAD_S, 1);

    private void threeVoters() {
        cluster.voter("n1", "");
        cluster.voter("n2", "");
        cluster.voter("n3", "");
    }

    @Test
    void growsToWantedNumber() {
        cluster.voter("n1", "");
        List.of("n2", "n3", "n4", "n5").forEach(name -> cluster.agent(name, ""));
        assertEquals(List.of("add n2", "promote n2", "add n3", "promote n3"), cluster.run(200));
        assertEquals("", cluster.reason());
    }

    @Test
    void doesNotGrowToTwoVoters() {
        cluster.voter("n1", "");
        cluster.agent("n2", "");
        assertEquals(List.of("add n2"), cluster.run(200));
        assertTrue(
                cluster.reason().startsWith("n2 stays a learner, because 2 voters tolerate no more"), cluster.reason());
        cluster.agent("n3", "");
        assertEquals(List.of("promote n2", "add n3", "promote n3"), cluster.run(200));
    }

    @Test
    void replacesDeadVoterAfterItsReplacementIsReady() {
        threeVoters();
        cluster.agent("n4", "");
        cluster.run(30);
        cluster.kill("n3");
        assertEquals(List.of(), cluster.run(DEAD_S - 1));
        assertEquals("n3 is unreachable: it will be replaced after 1m", cluster.reason());
        assertEquals(List.of("add n4", "remove n3", "promote n4"), cluster.run(DEAD_S));
    }

    @Test
    void keepsDeadVoterWithoutReplacement() {
        threeVoters();
        cluster.kill("n3");
        assertEquals(List.of(), cluster.run(10 * DEAD_S));
        assertEquals("n3 is unreachable: no other agent with --role auto can replace it", cluster.reason());
    }

    @Test
    void keepsVoterThatReturns() {
        threeVoters();
        cluster.agent("n4", "");
        for (int i = 0; i < 10; i++) {
            cluster.kill("n3");
            assertEquals(List.of(), cluster.run(DEAD_S - 1));
            cluster.restart("n3");
            assertEquals(List.of(), cluster.run(1));
        }
    }

    @Test
    void newLeaderWaitsAgain() {
        threeVoters();
        cluster.agent("n4", "");
        cluster.kill("n3");
        for (int i = 0; i < 5; i++) {
            assertEquals(List.of(), cluster.run(DEAD_S - 1));
            cluster.elect();
        }
    }

    @Test
    void neverRemovesVoterIfOthersAreNoQuorum() {
        cluster.voter("n1", "");
        cluster.voter("n2", "");
        cluster.voter("n3", "");
        cluster.agent("n4", "");
        cluster.kill("n3");
        assertEquals(List.of("add n4"), cluster.run(DEAD_S + 1));
        cluster.kill("n2"); // the leader has not noticed yet that it has lost its quorum
        assertEquals(List.of(), cluster.run(DEAD_S));
        assertTrue(cluster.reason().contains("would not be a quorum"), cluster.reason());
    }

    @Test
    void replacesMemberWithLostData() {
        threeVoters();
        cluster.agent("n4", "");
        cluster.run(20);
        long before = cluster.memberOf("n3");
        cluster.kill("n3");
        cluster.run(5);
        cluster.restartWithoutData("n3");
        assertEquals(List.of(), cluster.run(20));
        assertTrue(cluster.reason().startsWith("n3 runs without its data"), cluster.reason());
        assertEquals("remove n3", cluster.run(100).get(0));
        cluster.stop("n4");
        cluster.run(300);
        assertNotEquals(before, cluster.memberOf("n3"));
        assertEquals(List.of("n1", "n2", "n3"), cluster.voters());
    }

    /** An agent that is killed right after its promotion leaves an offer that still says that it has no data. */
    @Test
    void trustsAnOfferWithoutDataOnlyWhenThatOfAKilledAgentWouldHaveExpired() {
        SimulatedCluster impatient = new SimulatedCluster(3, 4, 1);
        List.of("n1", "n2", "n3").forEach(name -> impatient.voter(name, ""));
        impatient.run(20);
        impatient.kill("n3");
        impatient.restartWithoutData("n3");
        assertEquals(List.of(), impatient.run(AgentOffer.TTL_S + 1));
        assertEquals("remove n3", impatient.run(10).get(0));
    }

    @Test
    void doesNotRemoveRunningMemberForAgentWithItsName() {
        threeVoters();
        cluster.offer(new AgentOffer("n3", List.of("http://elsewhere:2380"), "", 0));
        assertEquals(List.of(), cluster.run(500));
        assertEquals(
                "two agents have the name n3: change --name of the one at http://elsewhere:2380", cluster.reason());
    }

    @Test
    void doesNotAddAgentThatCannotReachMembers() {
        cluster.voter("localhost", "");
        cluster.agent("n2", "");
        assertEquals(List.of(), cluster.run(100));
        assertTrue(cluster.reason().startsWith("n2 cannot join, because it cannot reach localhost"), cluster.reason());
    }

    @Test
    void prefersZonesWithoutMembers() {
        cluster.voter("n1", "a");
        cluster.agent("n2", "a");
        cluster.agent("n3", "b");
        cluster.agent("n4", "b");
        cluster.agent("n5", "c");
        cluster.run(200);
        assertEquals(List.of("n1", "n3", "n5"), cluster.voters());
        cluster.kill("n3");
        cluster.run(200);
        assertEquals(List.of("n1", "n4", "n5"), cluster.voters());
    }

    @Test
    void removesLearnerThatDied() {
        cluster.voter("n1", "");
        cluster.agent("n2", "");
        cluster.run(30);
        cluster.kill("n2");
        cluster.agent("n3", "");
        assertEquals(List.of("remove n2", "add n3"), cluster.run(2 * DEAD_S));
    }

    @Test
    void agentThatCannotStartItsMemberDoesNotKeepOthersFromJoining() {
        threeVoters();
        cluster.agentWithoutPort("n4");
        cluster.agent("n5", "");
        cluster.kill("n3");
        assertEquals(List.of("add n4", "remove ", "add n5", "remove n3", "promote n5"), cluster.run(4 * DEAD_S));
    }

    /** The default of a cluster that was started with {@code --initial-cluster}. */
    @Test
    void changesNothingWithoutWantedNumber() {
        SimulatedCluster fixed = new SimulatedCluster(0, DEAD_S, 1);
        List.of("n1", "n2", "n3").forEach(name -> fixed.voter(name, ""));
        fixed.agent("n4", "");
        fixed.kill("n3");
        assertEquals(List.of(), fixed.run(10 * DEAD_S));
        assertTrue(fixed.reason().contains("start all voters with --voters 3"), fixed.reason());
    }

    @Test
    void leavesLearnersOfOperatorsAlone() {
        cluster.voter("n1", "");
        cluster.learner("backup");
        cluster.agent("n2", "");
        cluster.agent("n3", "");
        assertEquals(List.of(), cluster.run(200));
        assertEquals("n2 will join when another learner has been promoted (--max-learners 1)", cluster.reason());
        cluster.kill("backup");
        assertEquals(List.of(), cluster.run(200));
    }

    /** {@link SimulatedCluster} checks after each step that the cluster keeps its quorum. */
    @Test
    void restoresThreeVotersAfterRandomFailures() {
        for (int seed = 0; seed < 20; seed++) {
            SimulatedCluster random = new SimulatedCluster(3, DEAD_S, 1 + seed % 2);
            random.voter("n1", "a");
            List.of("n2", "n3", "n4", "n5", "n6").forEach(name -> random.agent(name, "a"));
            random.run(100);
            random.failRandomly(new SplittableRandom(seed), 30);
            random.run(20 * DEAD_S);
            assertEquals(3, random.voters().size(), "seed " + seed + ": " + random);
            assertTrue(random.allVotersInContact(), "seed " + seed + ": " + random);
            assertEquals(List.of(), random.run(10 * DEAD_S), "seed " + seed + ": no further changes");
        }
    }
}
