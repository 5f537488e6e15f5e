package dev.rollcall.registry.core.sim;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.rollcall.raft.mutant.Mutant;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The simulator has to detect each defect in {@code src/test/mutants}. Those named {@code crowd-} need a crowd. */
@Tag("slow")
class DiscoveryMutantsTest {
    private static final Set<String> CHECKED_SEEDS = new HashSet<>();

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
        LongConsumer run = mutant.name().startsWith("crowd-") ? new CrowdRun() : new SeedRun();
        long seed = mutant.firstDetection(directory, run.getClass());
        if (CHECKED_SEEDS.add(run.getClass().getName() + seed)) {
            assertDoesNotThrow(() -> run.accept(seed), "the unmodified code must pass the same seed");
        }
    }
}
