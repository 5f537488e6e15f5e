package dev.rollcall.agent.bench;

import dev.rollcall.agent.bench.compare.PermissionBenchmark;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "permissions",
        description = "Measures what --require-read-permission costs a lookup over HTTP and DNS.",
        footer = {"", "Example: rollcall bench permissions --rounds 5"})
final class PermissionsCommand extends ServersCommand {
    @Option(
            names = "--rounds",
            paramLabel = "N",
            description = "measurements of each agent (default: ${DEFAULT-VALUE})")
    private int rounds = 5;

    @Option(
            names = "--seconds",
            paramLabel = "S",
            description = "duration of a measurement (default: ${DEFAULT-VALUE})")
    private int seconds = 4;

    @Override
    void validate() {
        refuseIf(rounds < 1 || seconds < 1, "--rounds and --seconds must be at least 1");
    }

    @Override
    void run(Path rollcall, Path directory) throws IOException, InterruptedException {
        out().print(new PermissionBenchmark(directory, rollcall).run(rounds, seconds));
    }
}
