package dev.rollcall.agent.bench;

import dev.rollcall.agent.bench.compare.SidecarBenchmark;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "sidecar",
        description = "Measures the memory of a client agent with 96 MiB that uses 20 services of a large registry.",
        footer = {"", "Example: rollcall bench sidecar --instances 200000"})
final class SidecarCommand extends ServersCommand {
    private static final int MAX_INSTANCES = 1_000_000;

    @Option(names = "--instances", paramLabel = "N", description = "size of the registry (default: ${DEFAULT-VALUE})")
    private int instances = 200_000;

    @Option(
            names = "--seconds",
            paramLabel = "N",
            description = "lookups before each measurement (default: ${DEFAULT-VALUE})")
    private int seconds = 60;

    @Override
    void validate() {
        requireRange("--instances", instances, MAX_INSTANCES);
        requireRange("--seconds", seconds, Integer.MAX_VALUE);
    }

    @Override
    void run(Path rollcall, Path directory) throws IOException, InterruptedException {
        try (SidecarBenchmark benchmark = new SidecarBenchmark(directory, rollcall)) {
            out().print(benchmark.run(instances, seconds, err()::println));
        }
    }
}
