package dev.rollcall.raft.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates clusters with faults. Each seed runs twice, and both runs must produce the same events. {@code -Dsim.seed=}
 * selects a seed, {@code -Dsim.runs=} sets the number of new ones, which derive from {@code -Dtest.seed}.
 */
@Tag("slow")
class SimulatorTest {
    /** Together these seeds produce almost every kind of event. In the last, the leader is removed after the faults. */
    private static final long[] PINNED = LongStream.concat(
                    LongStream.rangeClosed(1, 24), LongStream.of(28, 62, 80, 239360714824518L))
            .toArray();

    private final Coverage coverage = new Coverage();
    private long events;
    private long cpuNanos;

    @Test
    void pinnedSeeds() {
        for (long seed : PINNED) {
            run(seed);
        }
        report();
        // Ensures that the runs have enough activity to be meaningful.
        assertTrue(coverage.of(Counter.WRITES) > 1_000L * PINNED.length, "writes");
        List<Counter> missing = new ArrayList<>();
        for (Counter counter : Counter.values()) {
            if (coverage.of(counter) == 0) {
                missing.add(counter);
            }
        }
        assertTrue(missing.size() <= 3, "events that never occurred: " + missing);
    }

    @Test
    void newSeeds() {
        Long only = Long.getLong("sim.seed");
        long first = only != null ? only : new SplittableRandom(Long.getLong("test.seed", 1)).nextLong() >>> 16;
        int runs = only != null ? 1 : Integer.getInteger("sim.runs", 40);
        System.out.println("simulating " + runs + " seeds from " + first + "; repeat one with -Dsim.seed=<seed>");
        for (int i = 0; i < runs; i++) {
            runTwice(first + i);
        }
        report();
    }

    @Test
    void differentSeedsProduceDifferentRuns() {
        assertNotEquals(
                new Simulation(7).run(5).traceHash(), new Simulation(8).run(5).traceHash());
    }

    private void runTwice(long seed) {
        assertEquals(run(seed), run(seed), "two runs of seed " + seed + " differ");
    }

    /** Returns the hash of the trace. */
    private long run(long seed) {
        long before = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        Simulation.Outcome outcome = new Simulation(seed).run(SeedRun.FAULT_SECONDS);
        cpuNanos += ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - before;
        events += outcome.events();
        coverage.add(outcome.coverage());
        return outcome.traceHash();
    }

    private void report() {
        System.out.println(String.format(
                Locale.ROOT,
                "%,d events in %.1f s of CPU time: %,.0f per second",
                events,
                cpuNanos / 1e9,
                events / (cpuNanos / 1e9)));
    }
}
