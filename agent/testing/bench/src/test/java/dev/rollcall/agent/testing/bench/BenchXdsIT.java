package dev.rollcall.agent.testing.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.bench.compare.EnvoyBenchmark;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.LongTest;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code rollcall bench envoy} and {@code bench discovery} in their minimal sizes. */
@LongTest
@JvmOnly("the command bench")
class BenchXdsIT {
    @Test
    void measuresEnvoy(@TempDir Path directory) throws Exception {
        Program.assume("envoy");
        Path envoy =
                Path.of(Program.run(0, List.of("sh", "-c", "command -v envoy")).strip());
        try (EnvoyBenchmark benchmark =
                new EnvoyBenchmark(directory, Path.of(BenchCompareIT.launcher(directory)), envoy)) {
            String table = benchmark.run(2, 3, step -> {});
            assertEquals(
                    4,
                    table.lines()
                            .filter(row -> row.matches("\\| [^|]+( \\| [\\d.]+){2} \\|"))
                            .count(),
                    table);
        }
    }

    @Test
    void measuresXdsStreams(@TempDir Path directory) throws Exception {
        String table =
                BenchIT.runWithOwnServers(directory, "discovery", "--instances=1", "--subscribers=2", "--changes=2");
        assertTrue(table.lines().anyMatch(row -> row.matches("\\| 2 xDS streams( \\| -?[\\d.]+){5} \\|")), table);
    }
}
