package dev.rollcall.agent.store.sim;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.rollcall.raft.mutant.Mutant;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The simulator has to detect each defect in {@code src/test/mutants}. */
@Tag("slow")
class MemberMutantsTest {
    static Stream<Named<Mutant>> mutants() throws IOException {
        return Mutant.all().stream().map(mutant -> Named.of(mutant.name(), mutant));
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void appliesAndCompiles(Mutant mutant, @TempDir Path directory) {
        assertDoesNotThrow(() -> mutant.compileInto(directory));
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void isDetected(Mutant mutant, @TempDir Path directory) throws Exception {
        long seed = mutant.name().startsWith("host-")
                ? -mutant.firstDetection(directory, SeedRun.OfHosts.class)
                : mutant.firstDetection(directory, SeedRun.class);

        assertDoesNotThrow(() -> new Simulation(seed).run(), "the unmodified code must pass the same seed");
    }
}
