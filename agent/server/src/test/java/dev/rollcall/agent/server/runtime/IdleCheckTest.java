package dev.rollcall.agent.server.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

/** When the heap shrinks. */
class IdleCheckTest {
    private long collections = 100;
    private int shrunk;
    private final IdleCheck idle = new IdleCheck(() -> collections, () -> {
        shrunk++;
        collections += 2;
    });

    private void pass(int periods, int collectionsInEach) {
        for (int i = 0; i < periods; i++) {
            collections += collectionsInEach;
            idle.check();
        }
    }

    @Test
    void shrinksOnceAfterEachLoad() {
        pass(10, 5);
        pass(IdleCheck.QUIET_PERIODS - 1, 0);
        assertEquals(0, shrunk);
        pass(1, 0);
        assertEquals(1, shrunk);
        pass(5 * IdleCheck.QUIET_PERIODS, 0);
        assertEquals(1, shrunk);
        pass(1, 5);
        pass(IdleCheck.QUIET_PERIODS, 0);
        assertEquals(2, shrunk);
    }

    @Test
    void doesNotShrinkUnderSteadyLoad() {
        pass(10 * IdleCheck.QUIET_PERIODS, 1);
        assertEquals(0, shrunk);
    }
}
