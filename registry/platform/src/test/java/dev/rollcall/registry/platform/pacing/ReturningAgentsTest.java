package dev.rollcall.registry.platform.pacing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReturningAgentsTest {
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
}
