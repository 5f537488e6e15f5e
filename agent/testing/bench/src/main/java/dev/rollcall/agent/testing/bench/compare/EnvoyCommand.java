package dev.rollcall.agent.testing.bench.compare;

import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "envoy",
        description = "Measures how soon Envoy uses a change, by xDS and by DNS, and its start with many services.",
        footer = {"", "Example: rollcall bench envoy --envoy /usr/bin/envoy"})
public final class EnvoyCommand extends ServersCommand {
    private static final int MAX = 20_000;

    @Option(names = "--envoy", paramLabel = "PATH", required = true, description = "Envoy's executable")
    private Path envoy = Path.of("envoy");

    @Option(names = "--changes", paramLabel = "N", description = "measured changes" + DEFAULT)
    private int changes = 100;

    @Option(
            names = "--services",
            paramLabel = "N",
            description = "services of five instances each, for the start" + DEFAULT)
    private int services = 1_000;

    @Override
    void validate() {
        requireRange("--changes", changes, MAX);
        requireRange("--services", services, MAX);
    }

    @Override
    void run(Path rollcall, Path directory) throws IOException, InterruptedException {
        try (EnvoyBenchmark benchmark = new EnvoyBenchmark(directory, rollcall, envoy)) {
            out().print(benchmark.run(changes, services, this::log));
        }
    }
}
