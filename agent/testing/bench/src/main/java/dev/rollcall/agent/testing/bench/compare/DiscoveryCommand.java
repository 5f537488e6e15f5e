package dev.rollcall.agent.testing.bench.compare;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "discovery",
        description =
                "Measures how an agent notifies many subscribers of a change, by event streams, xDS and blocking"
                        + " queries of Consul's API. With --consul, compares registrations, notifications and lookups with Consul instead.",
        footer = {
            "",
            "Examples:",
            "  rollcall bench discovery --instances 10000 --subscribers 1000",
            "  rollcall bench discovery --consul /usr/bin/consul"
        })
public final class DiscoveryCommand extends ServersCommand {
    private static final int MAX_INSTANCES = 1_000_000;
    private static final int MAX_SUBSCRIBERS = 10_000;
    private static final int MIN_REGISTRATIONS = 10;
    private static final int MAX_REGISTRATIONS = 1_000;
    /** Keeps a round within the TTL of its checks. */
    private static final int MAX_SECONDS = 300;

    @Option(names = "--instances", paramLabel = "N", description = "registered instances, 20 of each service" + DEFAULT)
    private int instances = 10_000;

    @Option(
            names = "--subscribers",
            paramLabel = "N",
            description = "subscribers of the service that changes" + DEFAULT)
    private int subscribers = 1_000;

    @Option(names = "--changes", paramLabel = "N", description = "measured changes" + DEFAULT)
    private int changes = 200;

    @Option(names = "--consul", paramLabel = "PATH", description = "Consul's executable")
    private @Nullable Path consul;

    @Option(names = "--rounds", paramLabel = "N", description = "with --consul: starts of each product" + DEFAULT)
    private int rounds = 3;

    @Option(
            names = "--registrations",
            paramLabel = "N",
            description = "with --consul: instances that one agent registers" + DEFAULT)
    private int registrations = 900;

    @Option(
            names = "--rest",
            paramLabel = "S",
            description = "with --consul: seconds until the agents are measured at rest" + DEFAULT)
    private int rest = 45;

    @Option(names = "--seconds", paramLabel = "S", description = "with --consul: duration of a load" + DEFAULT)
    private int seconds = 5;

    @Override
    void validate() {
        List<String> unused = consul == null
                ? List.of("--rounds", "--registrations", "--rest", "--seconds")
                : List.of("--instances", "--subscribers");
        for (String option : unused) {
            boolean given = spec().commandLine().getParseResult().hasMatchedOption(option);
            refuseIf(given, option + (consul == null ? " needs --consul" : " has no effect with --consul"));
        }
        requireRange("--registrations", registrations, MIN_REGISTRATIONS, MAX_REGISTRATIONS);
        requireRange("--rounds", rounds, MAX_SECONDS);
        requireRange("--rest", rest, MAX_SECONDS);
        requireRange("--seconds", seconds, MAX_SECONDS);
        requireRange("--instances", instances, MAX_INSTANCES);
        requireRange("--subscribers", subscribers, MAX_SUBSCRIBERS);
        requireRange("--changes", changes, MAX_INSTANCES);
    }

    @Override
    void run(Path rollcall, Path directory) throws IOException, InterruptedException {
        if (consul != null) {
            var options = new ConsulBenchmark.Options(rounds, registrations, rest, changes, seconds);
            out().print(new ConsulBenchmark(directory, rollcall, consul, options).run(this::log));
            return;
        }
        try (Cluster agent = new Cluster(rollcall, 1, directory)) {
            new SubscriberBenchmark(agent, this).run(instances, subscribers, changes);
        }
    }
}
