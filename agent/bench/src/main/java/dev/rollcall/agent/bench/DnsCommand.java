package dev.rollcall.agent.bench;

import dev.rollcall.agent.bench.compare.DnsBenchmark;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "dns",
        description = "Compares DNS over UDP with unbound: starts both with the same records and queries them in turn."
                + " Prints medians.",
        footer = {"", "Example: rollcall bench dns --rounds 5 --seconds 5"})
final class DnsCommand extends ServersCommand {
    @Option(names = "--unbound", paramLabel = "PATH", description = "unbound's executable (default: ${DEFAULT-VALUE})")
    private Path unbound = Path.of("unbound");

    @Option(names = "--rounds", paramLabel = "N", description = "rounds of each load (default: ${DEFAULT-VALUE})")
    private int rounds = 5;

    @Option(names = "--seconds", paramLabel = "N", description = "duration of a round (default: ${DEFAULT-VALUE})")
    private int seconds = 5;

    @Override
    void validate() {
        refuseIf(rounds < 1 || seconds < 1, "--rounds and --seconds: 1 or more expected");
    }

    @Override
    void run(Path rollcall, Path directory) throws IOException, InterruptedException {
        out().print(new DnsBenchmark(directory, rollcall, unbound, rounds, seconds).run(err()::println));
    }
}
