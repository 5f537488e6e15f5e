package dev.rollcall.agent.testing.bench;

import static dev.rollcall.agent.testing.bench.BenchCompareIT.assertRows;

import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.LongTest;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the rows of {@code rollcall bench compare} that measure starts and memory. */
@LongTest
@JvmOnly("the command bench")
class BenchFootprintIT {
    @Test
    void printsEveryRow(@TempDir Path directory) throws Exception {
        List<String> rows = BenchCompareIT.compare(directory, "start,idle-memory,restart,large-store");
        assertRows(
                rows,
                3,
                "3,000 keys: puts",
                "elections",
                "longest local read",
                "slowest put",
                "resident memory",
                "kill -9");
        assertRows(
                rows,
                1,
                "start of a voter",
                "idle, voter",
                "idle, client role",
                "restart with 2,000 keys",
                "after putting 2,000 keys",
                "after a restart with 2,000 keys");
    }
}
