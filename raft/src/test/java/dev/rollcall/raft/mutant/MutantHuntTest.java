package dev.rollcall.raft.mutant;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.raft.sim.SeedRun;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the simulator against mutants until each is detected, and prints a table of the results.
 * {@code -Dmutant=<pattern>} selects mutants by name, and
 * {@code -Dmutant.from=<seed>} changes the first seed.
 */
@Tag("slow")
class MutantHuntTest {
    /** @param kill failure message of the simulator, null if the mutant was not detected */
    private record Outcome(
            Mutant mutant,
            int seeds,
            double cpuSeconds,
            @Nullable String kill) {
        String row() {
            return String.format(
                    "| `%s` | %s | %s | %.1f | %s |",
                    mutant.name(),
                    mutant.what(),
                    kill == null ? "**not detected in " + seeds + "**" : seeds,
                    cpuSeconds,
                    kill);
        }
    }

    @TempDir
    Path directory;

    @Test
    void mutantsAreDetected() throws Exception {
        ExecutorService threads =
                Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors());
        List<Future<Outcome>> runs = new ArrayList<>();
        for (Mutant mutant : selected()) {
            runs.add(threads.submit(() -> {
                Outcome outcome = run(mutant);
                System.out.println(outcome.row());
                return outcome;
            }));
        }
        threads.shutdown();
        StringBuilder table =
                new StringBuilder("| Mutant | Defect | Seeds | CPU s | Detected as |\n|---|---|---|---|---|\n");
        List<String> undetected = new ArrayList<>();
        for (Future<Outcome> run : runs) {
            Outcome outcome = run.get();
            table.append(outcome.row()).append('\n');
            if (outcome.kill == null) {
                undetected.add(outcome.mutant.name());
            }
        }
        System.out.println(table);
        assertTrue(undetected.isEmpty(), "not detected: " + undetected);
    }

    private static List<Mutant> selected() throws IOException {
        List<Mutant> all = new ArrayList<>(Mutant.all());
        String pattern = System.getProperty("mutant", "");
        all.removeIf(mutant -> !mutant.name().matches(".*(" + pattern + ").*"));
        return all;
    }

    private Outcome run(Mutant mutant) throws Exception {
        Path at = directory.resolve(mutant.name());
        mutant.compileInto(at);
        LongConsumer simulator = Mutant.simulator(at, SeedRun.class);
        long first = Long.getLong("mutant.from", 1);
        long began = cpuNanos();
        for (int i = 0; i < mutant.seeds(); i++) {
            try {
                simulator.accept(first + i);
            } catch (AssertionError e) {
                String message = String.valueOf(e.getMessage());
                return new Outcome(
                        mutant,
                        i + 1,
                        (cpuNanos() - began) / 1e9,
                        message.lines().findFirst().orElse(""));
            }
        }
        return new Outcome(mutant, mutant.seeds(), (cpuNanos() - began) / 1e9, null);
    }

    private static long cpuNanos() {
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    }
}
