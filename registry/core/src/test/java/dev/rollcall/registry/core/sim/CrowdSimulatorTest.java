package dev.rollcall.registry.core.sim;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates a crowd of agents. {@code -Dsim.seed=} selects a seed; new ones derive from {@code -Dtest.seed}. */
@Tag("slow")
class CrowdSimulatorTest {
    private static final int RUNS = Integer.getInteger("sim.crowds", 4);

    @Test
    void pinnedSeed() {
        List<String> trace = CrowdRun.run(1);
        trace.forEach(System.out::println);
        assertEquals(trace, CrowdRun.run(1), "two runs differ");
    }

    @Test
    void newSeeds() {
        Long only = Long.getLong("sim.seed");
        long first = only != null ? only : new SplittableRandom(Long.getLong("test.seed", 1)).nextLong() >>> 16;
        for (int i = 0; i < (only == null ? RUNS : 1); i++) {
            long seed = first + i;
            assertDoesNotThrow(() -> CrowdRun.run(seed).forEach(System.out::println));
        }
    }
}
