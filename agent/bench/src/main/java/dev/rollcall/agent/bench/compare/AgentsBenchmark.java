package dev.rollcall.agent.bench.compare;

import dev.rollcall.agent.channel.GrpcChannel;
import dev.rollcall.agent.channel.GrpcClient;
import dev.rollcall.agent.cli.CommandException;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Measures a cluster with many client agents: time until all agents list all instances, processor time and memory of
 * the voters, and propagation time of a change. The agents run in one process, the class {@code AgentFleet} of
 * {@code agent/fleet}.
 */
public final class AgentsBenchmark implements AutoCloseable {
    private static final int WARM_UP = 20;
    /** Longer than the time in which an agent joins several changes of a service. */
    private static final long PAUSE_MS = 100;

    private static final double NANOS_PER_MS = 1e6;
    private static final double NANOS_PER_S = 1e9;
    private static final double US_PER_MS = 1e3;
    private static final double US_PER_S = 1e6;

    private final GrpcClient client = new GrpcClient(1);
    private final Cluster voters;
    private final Path directory;
    private final Consumer<String> log;

    /** @param log receives each step */
    public AgentsBenchmark(Path directory, Path launcher, int nodes, Consumer<String> log) {
        this.voters = new Cluster(Product.rollcall(launcher), nodes, directory, client, false);
        this.directory = directory;
        this.log = log;
    }

    /**
     * Returns a table in Markdown.
     *
     * @param seconds duration of the measurement without changes
     */
    public String run(int agents, int changes, int seconds) throws InterruptedException {
        voters.start();
        double emptyMb = voters.residentMb();
        Process fleet = startAgents(agents);
        try (BufferedReader reports = fleet.inputReader(StandardCharsets.US_ASCII)) {
            log.accept("starting " + agents + " agents");
            double startUs = voters.cpuUs();
            long startNanos = System.nanoTime();
            double startS = (await(reports, "known ") - startNanos) / NANOS_PER_S;
            startUs = voters.cpuUs() - startUs;

            log.accept("measuring " + seconds + " s without changes");
            double idleUs = voters.cpuUs();
            TimeUnit.SECONDS.sleep(seconds);
            idleUs = voters.cpuUs() - idleUs;

            log.accept("measuring " + changes + " changes");
            GrpcChannel writer = voters.connect(0);
            change(writer, reports, 1, WARM_UP);
            double changeUs = voters.cpuUs();
            double[] ms = change(writer, reports, 1 + WARM_UP, changes);
            changeUs = voters.cpuUs() - changeUs;
            return """
                    | Agents: %,d, voters: %d | |
                    |---|---|
                    | start of the first agent until all know all others | %.1f s |
                    | CPU of all voters until then | %.1f s |
                    | CPU of all voters without changes, per second | %.1f ms |
                    | change until the last agent knows it, p50 | %.1f ms |
                    | p99 | %.1f ms |
                    | CPU of all voters per change, with %d ms between changes | %.2f ms |
                    | memory of a voter | %.0f MB, %.0f MB without agents |
                    | CPU of the agents' process | %.0f s |
                    """.formatted(
                            agents,
                            voters.size(),
                            startS,
                            startUs / US_PER_S,
                            idleUs / seconds / US_PER_MS,
                            ms[changes / 2],
                            ms[changes * 99 / 100],
                            PAUSE_MS,
                            changeUs / changes / US_PER_MS,
                            voters.residentMb(),
                            emptyMb,
                            ProcFiles.cpuUs(fleet.pid()) / US_PER_S);
        } catch (IOException e) {
            throw new CommandException("the agents failed: " + e.getMessage());
        } finally {
            fleet.destroyForcibly().onExit().join();
        }
    }

    private Process startAgents(int agents) {
        String join = voters.endpoints().stream().map(Object::toString).collect(Collectors.joining(","));
        List<String> command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseParallelGC",
                "-XX:MaxRAMPercentage=50",
                "-cp",
                System.getProperty("java.class.path") + File.pathSeparator + fleetJar(),
                "dev.rollcall.agent.AgentFleet",
                Integer.toString(agents),
                join,
                directory.resolve("agents").toString());
        try {
            Process fleet = new ProcessBuilder(command)
                    .redirectError(directory.resolve("agents.log").toFile())
                    .start();
            Runtime.getRuntime().addShutdownHook(new Thread(fleet::destroyForcibly, "kill-agents"));
            return fleet;
        } catch (IOException e) {
            throw new CommandException("cannot start the agents: " + e.getMessage());
        }
    }

    /** Changes one instance repeatedly. Returns the sorted times until all agents know the change. */
    private static double[] change(GrpcChannel writer, BufferedReader reports, int first, int count)
            throws IOException, InterruptedException {
        double[] ms = new double[count];
        for (int i = 0; i < count; i++) {
            int change = first + i;
            long startNanos = System.nanoTime();
            InstanceRecords.change(writer, "changed", change);
            ms[i] = (await(reports, "changed " + change + " ") - startNanos) / NANOS_PER_MS;
            TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
        }
        Arrays.sort(ms);
        return ms;
    }

    /** Reads the next report, which must begin with this text, and returns its time. */
    private static long await(BufferedReader reports, String text) throws IOException {
        String line = reports.readLine();
        if (line == null || !line.startsWith(text)) {
            throw new IOException(line == null ? "their process has ended" : "unexpected output: " + line);
        }
        return Long.parseLong(line.substring(text.length()));
    }

    @Override
    public void close() {
        voters.close();
        client.close();
    }

    /** The build puts it beside the jar of this class. */
    private static Path fleetJar() {
        return Directories.ownJar().resolveSibling("rollcall-fleet.jar");
    }
}
