package dev.rollcall.registry.core.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.EnumSet;
import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Simulates discovery with faults. {@code -Dsim.seed=} selects a seed. New seeds derive from {@code -Dtest.seed}: a few,
 * or as many as fit into {@code -Dsim.minutes=}.
 */
@Tag("slow")
class DiscoverySimulatorTest {
    private static final int FEW_RUNS = 4;

    /** A seed that has failed is added here. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 17012601126327L})
    void pinnedSeeds(long seed) {
        assertEquals(SeedRun.run(seed).trace(), SeedRun.run(seed).trace(), "two runs of seed " + seed + " differ");
    }

    @Test
    void fewSeedsProduceEveryFaultAndEveryFeature() {
        Set<Enum<?>> missing = new HashSet<>(EnumSet.allOf(Faults.Kind.class));
        missing.addAll(EnumSet.allOf(Feature.class));
        for (long seed = 1; seed <= 30 && !missing.isEmpty(); seed++) {
            Simulation.Outcome outcome = SeedRun.run(seed);
            missing.removeAll(outcome.faults().keySet());
            missing.removeAll(outcome.features());
        }
        assertEquals(Set.of(), missing);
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
