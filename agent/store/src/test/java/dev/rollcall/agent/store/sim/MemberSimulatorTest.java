package dev.rollcall.agent.store.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.lang.management.ManagementFactory;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs whole members under faults. {@code docs/internals/simulation.md} has the commands. */
@Tag("slow")
class MemberSimulatorTest {
    private final Map<Seen, Long> counts = new EnumMap<>(Seen.class);
    private final long beganNanos = cpuNanos();
    private int runs;

    @Test
    void pinnedSeeds() {
        LongStream.rangeClosed(1, 30).forEach(this::run);
        LongStream.rangeClosed(1, 8).forEach(seed -> run(-seed));
        run(7_002_245); // a read waits behind a round of ReadIndex that gets no response

        assertEquals(
                List.of(),
                Stream.of(Seen.values())
                        .filter(seen -> !counts.containsKey(seen))
                        .toList(),
                "never reached");
    }

    @Test
    void aSeedRepeatsExactly() {
        Journal first = run(5);
        Journal again = run(5);

        assertEquals(first.hash(), again.hash());
        assertEquals(first.excerpt(1_000), again.excerpt(1_000));
        assertNotEquals(first.hash(), run(6).hash());
        assertEquals(run(-5).hash(), run(-5).hash());
    }

    @Test
    void newSeeds() {
        Long only = Long.getLong("sim.seed");
        if (only != null) {
            Simulation simulation = new Simulation(only);
            try {
                simulation.run();
            } finally {
                System.out.print(simulation.journal.excerpt(Integer.MAX_VALUE));
            }
            return;
        }
        long first = new SplittableRandom(Long.getLong("test.seed", 1)).nextLong() >>> 16;
        long endNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(Long.getLong("sim.minutes", 0));
        while (runs < Integer.getInteger("sim.runs", 4) || System.nanoTime() - endNanos < 0) {
            long seed = runs % 4 == 3 ? -(first + runs) : first + runs;
            long hash = run(seed).hash();
            if (seed % 50 == 0) {
                assertEquals(hash, new Simulation(seed).run().hash(), "two runs of seed " + seed + " differ");
            }
        }
    }

    private Journal run(long seed) {
        Journal journal = new Simulation(seed).run();
        journal.counts.forEach((seen, count) -> counts.merge(seen, count, Long::sum));
        runs++;
        return journal;
    }

    @AfterEach
    void report() {
        double minutes = (cpuNanos() - beganNanos) / 60e9;
        long operations = counts.getOrDefault(Seen.CHECKED_CALLS, 0L) + counts.getOrDefault(Seen.CHECKED_RENEWALS, 0L);
        if (runs > 0) {
            System.out.printf(
                    Locale.ROOT,
                    "%,d seeds in %.1f minutes of processor time, %,.0f checked operations a minute%n%s%n",
                    runs,
                    minutes,
                    operations / minutes,
                    counts);
        }
    }

    private static long cpuNanos() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }
}
