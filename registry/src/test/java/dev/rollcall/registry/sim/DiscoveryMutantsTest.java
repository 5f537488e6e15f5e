package dev.rollcall.registry.sim;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.rollcall.raft.mutant.Mutant;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The simulator has to detect each defect in {@code src/test/mutants}. */
@Tag("slow")
class DiscoveryMutantsTest {
    private static final Set<Long> CHECKED_SEEDS = new HashSet<>();

    static Stream<Named<Mutant>> mutants() throws IOException {
        return Mutant.all().stream().map(mutant -> Named.of(mutant.name(), mutant));
    }

    @Test
    void everyPatchAppliesAndCompiles(@TempDir Path directory) throws IOException {
        for (Mutant mutant : Mutant.all()) {
            assertDoesNotThrow(() -> mutant.compileInto(directory.resolve(mutant.name())), mutant::name);
        }
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void isDetected(Mutant mutant, @TempDir Path directory) throws Exception {
        mutant.compileInto(directory);
        LongConsumer simulator = Mutant.simulator(directory, SeedRun.class);
        long seed = LongStream.rangeClosed(1, mutant.seeds())
                .filter(candidate -> fails(simulator, candidate))
                .findFirst()
                .orElseThrow(() -> new AssertionError("not detected: " + mutant.what()));
        if (CHECKED_SEEDS.add(seed)) {
            assertDoesNotThrow(() -> SeedRun.run(seed), "the unmodified code must pass the same seed");
        }
    }

    private static boolean fails(LongConsumer simulator, long seed) {
        Thread thread = Thread.currentThread();
        ClassLoader original = thread.getContextClassLoader();
        // Vert.x and SLF4J find their providers through this loader.
        thread.setContextClassLoader(simulator.getClass().getClassLoader());
        try {
            simulator.accept(seed);
            return false;
        } catch (AssertionError violation) {
            System.out.println("seed " + seed + ": "
                    + String.valueOf(violation.getMessage()).lines().findFirst().orElse(""));
            return true;
        } finally {
            thread.setContextClassLoader(original);
        }
    }
}
