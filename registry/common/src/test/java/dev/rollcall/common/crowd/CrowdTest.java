package dev.rollcall.common.crowd;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CrowdTest {
    @Test
    void jitterGrowsWithTheAgentsAndOutlastsARestartOfTheVoters() {
        assertEquals(0, Crowd.NONE.jitterMs());
        assertEquals(4_800, Crowd.NONE.after(600).jitterMs());
        assertEquals(40_000, Crowd.NONE.after(Long.MAX_VALUE).jitterMs());
        assertEquals(3_000, new Crowd(4_000).after(1).agents());
    }

    @Test
    void waitAfterACalmTimeHasALimitOfItsOwn() {
        ReturningAgents agents = new ReturningAgents(0, Crowd.NONE);
        Crowd crowd = new Crowd(200);
        for (long ms = 0; ms <= 30_000; ms += 1_000) {
            agents.waiting(ms);
        }
        assertEquals(20_000, agents.earliestExpiryMs(30_000, 10_000, crowd));
        agents.waiting(50_000);
        assertEquals(60_000, agents.earliestExpiryMs(50_000, 10_000, crowd));
    }

    @Test
    void newLeaderWaitsUntilItHasHeardFromAQuarterOfTheAgents() {
        Crowd crowd = new Crowd(400);
        ReturningAgents agents = new ReturningAgents(0, crowd);
        IntStream.range(0, 99).forEach(agent -> agents.returned(1_000, 10_000));
        assertEquals(20_000, agents.earliestExpiryMs(10_000, 10_000, crowd));
        assertEquals(40_000, agents.earliestExpiryMs(50_000, 10_000, crowd));
        agents.returned(1_000, 10_000);
        assertEquals(0, agents.earliestExpiryMs(10_000, 10_000, crowd));
    }

    @Test
    void twoOfManyAgentsStandForAnElectionInEachSecond() {
        assertEquals(0, new Crowd(60).candidacyMs());
        assertEquals(150_000, new Crowd(300).candidacyMs());
    }

    @Test
    void onlyManyAgentsArePatientWithASlowVoter() {
        assertEquals(0, new Crowd(60).patienceMs(1_000));
        assertEquals(6, new Crowd(300).patienceMs(2));
        assertEquals(4_000, new Crowd(300).patienceMs(60_000));
    }
}
