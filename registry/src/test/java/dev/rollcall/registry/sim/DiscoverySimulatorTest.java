package dev.rollcall.registry.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Simulates discovery with faults. {@code -Dsim.seed=} selects a seed. New seeds derive from {@code -Dtest.seed}: a few,
 * or as many as fit into {@code -Dsim.minutes=}.
 */
class DiscoverySimulatorTest {
    private static final int FEW_RUNS = 4;

    @Test
    void pinnedSeedsProduceEveryFaultAndRepeat() {
        Set<Faults.Kind> seen = EnumSet.noneOf(Faults.Kind.class);
        long protectedLists = 0;
        for (long seed = 1; seed <= 4; seed++) {
            Simulation.Outcome outcome = SeedRun.run(seed);
            assertEquals(outcome.trace(), SeedRun.run(seed).trace(), "two runs of seed " + seed + " differ");
            seen.addAll(outcome.faults().keySet());
            protectedLists += outcome.protectedLists();
        }
        assertEquals(EnumSet.allOf(Faults.Kind.class), seen);
        assertTrue(protectedLists > 0, "no list had suspects");
    }

    /** {@code -Dsim.operators=} sets the number of seeds. */
    @Test
    void pinnedSeedsWithOperators() {
        List<String> faults = new ArrayList<>();
        for (long seed = 1; seed <= Long.getLong("sim.operators", FEW_RUNS); seed++) {
            try {
                SeedRun.run(seed, true);
            } catch (AssertionError violation) {
                faults.add(String.valueOf(violation.getMessage())
                        .lines()
                        .findFirst()
                        .orElse(""));
            }
        }
        assertEquals(List.of(), faults);
    }

    @Test
    void newSeeds() {
        Long only = Long.getLong("sim.seed");
        long first = only != null ? only : new SplittableRandom(Long.getLong("test.seed", 1)).nextLong() >>> 16;
        long endNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(Long.getLong("sim.minutes", 0));
        long events = 0;
        int runs = 0;
        do {
            events += SeedRun.run(first + runs++).events();
        } while (only == null && (runs < FEW_RUNS || System.nanoTime() - endNanos < 0));
        System.out.println("simulated " + runs + " seeds from " + first + ", with " + events + " events");
    }
}
