package dev.rollcall.agent.testing.bench.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures what many client agents cost the voters, and how soon they learn of changes: during their start, at rest, after all
 * voters were killed, and while each instance is replaced. The agents run in one process, the class {@code AgentFleet} of {@code
 * agent/testing/bench}.
 */
@Command(
        name = "agents",
        description =
                "Measures what client agents cost the voters. All agents run in one process; each has ten instances"
                        + " and uses ten services.",
        footer = {"", "Example: rollcall bench agents --agents 1000"})
public final class AgentsBenchmark extends ServersCommand {
    private static final int MAX_AGENTS = 10_000;
    private static final int MAX_NODES = 7;
    /** As in {@code AgentFleet}. */
    private static final int INSTANCES_PER_AGENT = 10;
    /** As in {@code AgentFleet}. */
    private static final int RECOVERY_SECONDS = 240;

    private static final Path MEMORY = Path.of("/dev/shm");
    private static final int WARM_UP = 20;
    /** Agents on hosts of their own notice the end of the voters at once. In one process, thousands need this long. */
    private static final int DOWN_SECONDS = 5;
    /** Longer than the time in which an agent joins several changes of a service. */
    private static final long PAUSE_MS = 100;

    private static final double NANOS_PER_S = 1e9;
    private static final double US_PER_MS = 1e3;
    private static final double US_PER_S = 1e6;

    private static final List<String> FLEET_OPTIONS = List.of(
            "-XX:+UseTransparentHugePages",
            // Short collections only: a long pause would end the leases of all agents.
            "-XX:+UseParallelGC",
            "-XX:-UseAdaptiveSizePolicy",
            "-XX:MaxTenuringThreshold=1",
            "-XX:NewRatio=15",
            "-XX:MetaspaceSize=256m",
            "-XX:InitialRAMPercentage=50",
            "-XX:MaxRAMPercentage=50");

    @Option(names = "--agents", paramLabel = "N", description = "client agents" + DEFAULT)
    private int agents = 1_000;

    @Option(names = "--nodes", paramLabel = "N", description = "voters" + DEFAULT)
    private int nodes = 3;

    @Option(names = "--changes", paramLabel = "N", description = "measured changes" + DEFAULT)
    private int changes = 100;

    @Option(names = "--seconds", paramLabel = "N", description = "time for the measurement without changes" + DEFAULT)
    private int seconds = 30;

    @Override
    void validate() {
        requireRange("--agents", agents, MAX_AGENTS);
        requireRange("--nodes", nodes, MAX_NODES);
        requireRange("--changes", changes, Integer.MAX_VALUE);
        requireRange("--seconds", seconds, Integer.MAX_VALUE);
    }

    @Override
    void run(Path launcher, Path directory) throws IOException, InterruptedException {
        try (Cluster voters = new Cluster(launcher, nodes, directory)) {
            voters.start();
            measure(voters, directory);
        }
    }

    private void measure(Cluster voters, Path directory) throws IOException, InterruptedException {
        double emptyMb = voters.residentMb();
        // Real agents sync their services to disks of their own.
        Path data = Directories.create(Files.isWritable(MEMORY) ? MEMORY : directory, "rollcall-agents-");
        try (Fleet fleet =
                new Fleet(FLEET_OPTIONS, agents, voters.endpoints(), data, directory.resolve("agents.log"))) {
            row("Agents: %,d, instances: %,d, voters: %d", "", agents, agents * INSTANCES_PER_AGENT, nodes);
            addLine("|---|---|");
            phase(voters, fleet, "START", "start, until each agent has its lists");
            rest(voters);
            changes(fleet, "CHANGE", "ten agents", changes);
            changes(fleet, "COMMON", "all agents", Math.max(1, changes / 5));
            phase(voters, fleet, "REDEPLOY", "replacement of each instance, until each agent knows it");
            double loadedMb = voters.residentMb();
            restart(voters, fleet);
            row("lists that lacked a healthy instance at any time", "%d", fleet.lost());
            row("memory of a voter before the restart, MB", "%.0f; %.0f without agents", loadedMb, emptyMb);
            row("CPU of the agents' process, s", "%.0f", ProcFiles.cpuUs(fleet.pid()) / US_PER_S);
        } finally {
            Directories.delete(data);
        }
    }

    private void row(String what, String figure, Object... values) {
        addLine("| " + what + " | " + figure + " |", values);
    }

    private void phase(Cluster voters, Fleet fleet, String command, String what) throws IOException {
        log(what);
        double beforeUs = voters.cpuUs();
        row(what + ", s", "%.1f", fleet.execute(command) / NANOS_PER_S);
        row("CPU of all voters for it, s", "%.1f", (voters.cpuUs() - beforeUs) / US_PER_S);
    }

    /** The JIT compiler first adapts to the rest. */
    private void rest(Cluster voters) throws InterruptedException {
        log("rest, then changes");
        TimeUnit.SECONDS.sleep(seconds);
        double beforeUs = voters.cpuUs();
        TimeUnit.SECONDS.sleep(seconds);
        row("CPU of all voters at rest, ms per s", "%.0f", (voters.cpuUs() - beforeUs) / seconds / US_PER_MS);
    }

    private void changes(Fleet fleet, String command, String users, int count)
            throws IOException, InterruptedException {
        Percentiles.Measurement<IOException> change = () -> {
            long nanos = fleet.execute(command);
            TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
            return nanos;
        };
        Percentiles.of(Math.min(WARM_UP, count), change);
        Percentiles times = Percentiles.of(count, change);
        String what = "change of a service that " + users + " use, until the last knows it, p50 and p99 of %d, ms";
        row(what, "%.1f and %.1f", count, times.p50(), times.p99());
    }

    private void restart(Cluster voters, Fleet fleet) throws IOException, InterruptedException {
        log("restart of all voters");
        long killedNanos = System.nanoTime();
        for (int i = 0; i < nodes; i++) {
            voters.member(i).kill();
        }
        for (int i = 0; i < nodes; i++) {
            voters.member(i).awaitExit();
        }
        TimeUnit.SECONDS.sleep(DOWN_SECONDS);
        voters.start();
        if (fleet.execute("RECOVER") >= TimeUnit.SECONDS.toNanos(RECOVERY_SECONDS)) {
            row("all voters killed and restarted, until all agents are current, s", "more than %d", RECOVERY_SECONDS);
            return;
        }
        row(
                "all voters killed and restarted %d s later, until all agents are current, s",
                "%.1f", DOWN_SECONDS, (System.nanoTime() - killedNanos) / NANOS_PER_S);
        fleet.execute("COMMON");
    }
}
