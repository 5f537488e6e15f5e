package dev.rollcall.raft.mutant;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.rollcall.raft.sim.SeedRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that all mutants apply and compile, and that the unmodified code passes the simulator. */
@Tag("slow")
class MutantsTest {
    @TempDir
    Path directory;

    @Test
    void everyPatchAppliesAndCompiles() throws IOException {
        List<String> stale = new ArrayList<>();
        List<Mutant> mutants = Mutant.all();
        for (Mutant mutant : mutants) {
            try {
                mutant.compileInto(directory.resolve(mutant.name()));
            } catch (Patch.DoesNotApply e) {
                stale.add(mutant.name() + ": " + e.getMessage());
            }
        }
        if (!stale.isEmpty()) {
            fail(String.join("\n\n", stale));
        }
        assertTrue(mutants.size() >= 30, mutants.size() + " mutants");
    }

    @Test
    void unmodifiedCodePasses() throws Exception {
        Files.createDirectories(directory.resolve("classes"));
        LongConsumer simulator = Mutant.simulator(directory, SeedRun.class);
        simulator.accept(1);
    }
}
