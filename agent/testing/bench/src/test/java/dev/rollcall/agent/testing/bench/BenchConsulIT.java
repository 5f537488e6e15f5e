package dev.rollcall.agent.testing.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.bench.compare.ConsulBenchmark;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.LongTest;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs Rollcall's side of {@code rollcall bench discovery --consul}, and {@code bench permissions}, in their minimal sizes. */
@LongTest
@JvmOnly("the command bench")
class BenchConsulIT {
    @Test
    void measuresLookupsWithPermissions(@TempDir Path directory) throws Exception {
        String table = BenchIT.runWithOwnServers(directory, "permissions", "--rounds", "1", "--seconds", "1");
        assertEquals(
                2,
                table.lines()
                        .filter(row -> row.matches("\\| [^|]+( \\| [1-9][\\d,]*){2} \\|.*"))
                        .count(),
                table);
    }

    @Test
    void measuresEveryRow(@TempDir Path directory) throws Exception {
        Path launcher = Path.of(BenchCompareIT.launcher(directory));
        String table = new ConsulBenchmark(directory, launcher, null, new ConsulBenchmark.Options(1, 10, 0, 2, 1))
                .run(step -> {});
        List<String> rows = table.lines().skip(2).toList();
        assertEquals(11, rows.size(), table);
        for (String row : rows) {
            assertTrue(row.matches("\\| [^|]+ \\| [\\d,.]+ \\|.*"), table);
        }
    }
}
