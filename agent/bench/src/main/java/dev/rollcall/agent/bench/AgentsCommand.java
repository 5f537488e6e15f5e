package dev.rollcall.agent.bench;

import dev.rollcall.agent.bench.compare.AgentsBenchmark;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "agents",
        description =
                "Measures what client agents cost the voters. All agents run in one process; each has ten instances"
                        + " and uses ten services.",
        footer = {"", "Example: rollcall bench agents --agents 1000"})
final class AgentsCommand extends ServersCommand {
    private static final int MAX_AGENTS = 10_000;
    private static final int MAX_NODES = 7;

    @Option(names = "--agents", paramLabel = "N", description = "client agents (default: ${DEFAULT-VALUE})")
    private int agents = 1_000;

    @Option(names = "--nodes", paramLabel = "N", description = "voters (default: ${DEFAULT-VALUE})")
    private int nodes = 3;

    @Option(names = "--changes", paramLabel = "N", description = "measured changes (default: ${DEFAULT-VALUE})")
    private int changes = 100;

    @Option(
            names = "--seconds",
            paramLabel = "N",
            description = "time for the measurement without changes (default: ${DEFAULT-VALUE})")
    private int seconds = 30;

    @Override
    void validate() {
        requireRange("--agents", agents, MAX_AGENTS);
        requireRange("--nodes", nodes, MAX_NODES);
        requireRange("--changes", changes, Integer.MAX_VALUE);
        requireRange("--seconds", seconds, Integer.MAX_VALUE);
    }

    @Override
    void run(Path rollcall, Path directory) throws IOException, InterruptedException {
        try (AgentsBenchmark benchmark = new AgentsBenchmark(directory, rollcall, nodes, err()::println)) {
            out().print(benchmark.run(agents, changes, seconds));
        }
    }
}
