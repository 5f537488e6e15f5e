package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures how soon the gateway of the Spring guide follows a second instance that comes and goes beside a lasting one. */
@Command(
        name = "spring",
        description =
                "Measures how soon a Spring gateway follows a start, a stop and a crash of its service, with Rollcall or"
                        + " Eureka. .ci/build-spring builds the applications.",
        footer = {"", "Example: rollcall bench spring --client eureka --server eureka --one-second"})
public final class SpringBenchmark extends ServersCommand {
    private static final int TIMEOUT_S = 300;
    private static final Poll POLL = new Poll(TIMEOUT_S, 50);
    private static final List<String> CLIENT_AT_ONE_SECOND = List.of(
            "--eureka.instance.lease-renewal-interval-in-seconds=1",
            "--eureka.instance.lease-expiration-duration-in-seconds=3",
            "--eureka.client.registry-fetch-interval-seconds=1",
            "--spring.cloud.loadbalancer.cache.ttl=1s");
    private static final List<String> SERVER_AT_ONE_SECOND = List.of(
            "--eureka.server.response-cache-update-interval-ms=1000",
            "--eureka.server.eviction-interval-timer-in-ms=1000",
            "--eureka.server.expected-client-renewal-interval-seconds=1",
            "--eureka.server.enable-self-preservation=false");

    enum Registry {
        rollcall,
        eureka
    }

    @Option(
            names = "--client",
            paramLabel = "NAME",
            description = "the starter of the applications: rollcall or eureka" + DEFAULT)
    private Registry client = Registry.rollcall;

    @Option(names = "--server", paramLabel = "NAME", description = "the registry: rollcall or eureka" + DEFAULT)
    private Registry server = Registry.rollcall;

    @Option(names = "--one-second", description = "set Eureka's intervals and caches to 1 s")
    private boolean oneSecond;

    @Option(names = "--rounds", paramLabel = "N", description = "rounds, each with new processes" + DEFAULT)
    private int rounds = 3;

    @Option(names = "--applications", paramLabel = "DIR", description = "the built applications" + DEFAULT)
    private Path applications = Path.of("target/spring");

    /** The samples of each row. */
    private final Map<String, List<Double>> samples = new LinkedHashMap<>();

    @Override
    void validate() {
        refuseIf(client == Registry.rollcall && server == Registry.eureka, "--server eureka needs --client eureka");
        refuseIf(client == Registry.rollcall && oneSecond, "--one-second needs --client eureka");
        requireRange("--rounds", rounds, Integer.MAX_VALUE);
        refuseIf(!Files.isRegularFile(jar("gateway")), jar("gateway") + " does not exist: run .ci/build-spring");
    }

    @Override
    void run(Path rollcall, Path parent) throws InterruptedException {
        for (int round = 1; round <= rounds; round++) {
            log("round " + round + " of " + rounds);
            Path directory = Directories.create(parent, "round-");
            try (Processes processes = new Processes(directory);
                    Cluster agent = new Cluster(rollcall, 1, directory)) {
                // Eureka's server takes the port if the agent does not start.
                int port = agent.endpoints().get(0).port();
                if (server == Registry.rollcall) {
                    agent.start();
                } else {
                    startEureka(processes, directory, port);
                }
                measure(processes, directory, settings(port));
            }
        }
        addLine("| What | Median | Lowest | Highest |\n|---|---|---|---|");
        samples.forEach((what, values) -> {
            List<Double> sorted = values.stream().sorted().toList();
            addLine(
                    "| %s | %.2f | %.2f | %.2f |",
                    what, Figure.median(sorted), sorted.get(0), sorted.get(sorted.size() - 1));
        });
    }

    /** Returns the arguments of the applications. */
    private List<String> settings(int port) {
        if (client == Registry.rollcall) {
            return List.of("--rollcall.agents=127.0.0.1:" + port);
        }
        List<String> settings = new ArrayList<>(List.of(
                "--eureka.client.service-url.defaultZone=http://localhost:" + port + "/eureka/",
                "--eureka.instance.hostname=localhost"));
        if (server == Registry.rollcall) {
            // The agent probes this address.
            settings.add("--eureka.instance.ip-address=127.0.0.1");
        }
        if (oneSecond) {
            settings.addAll(CLIENT_AT_ONE_SECOND);
            settings.addAll(server == Registry.eureka ? SERVER_AT_ONE_SECOND : List.of());
        }
        return settings;
    }

    private void startEureka(Processes processes, Path directory, int port) throws InterruptedException {
        List<String> settings = new ArrayList<>(settings(port));
        settings.addAll(List.of("--eureka.client.register-with-eureka=false", "--eureka.client.fetch-registry=false"));
        start(processes, directory, "eureka", port, settings);
        HttpApi api = new HttpApi("127.0.0.1", port);
        POLL.until(() -> api.tryGet("/eureka/apps").isPresent(), () -> "Eureka is not ready");
    }

    private void measure(Processes processes, Path directory, List<String> settings) throws InterruptedException {
        List<Integer> ports = Ports.free(2);
        int lasting = ports.get(0);
        start(processes, directory, "orders", lasting, settings);
        start(processes, directory, "gateway", ports.get(1), settings);
        HttpApi gateway = new HttpApi("127.0.0.1", ports.get(1));
        POLL.until(
                () -> gateway.tryGet(GatewayClient.PATH).isPresent(), () -> "the gateway does not reach the service");
        try (GatewayClient load = new GatewayClient(gateway)) {
            for (String signal : List.of("SIGTERM", "SIGKILL")) {
                pause();
                int port = Ports.free(1).get(0);
                ServerProcess second = start(processes, directory, "orders", port, settings);
                timeStart(load, port);
                pause();
                long startNanos = System.nanoTime();
                if (signal.equals("SIGTERM")) {
                    second.terminate();
                } else {
                    second.close();
                }
                timeEnd(load, signal, startNanos, lasting);
            }
        }
    }

    private void timeStart(GatewayClient load, int port) throws InterruptedException {
        long startNanos = System.nanoTime();
        POLL.until(() -> load.recentPorts().contains(port), () -> "the new instance gets no traffic");
        long endNanos = load.since(startNanos).stream()
                .filter(response -> response.port() == port)
                .mapToLong(GatewayClient.Response::nanos)
                .findFirst()
                .orElse(startNanos);
        add("start", (endNanos - startNanos) / 1e9, load.since(startNanos));
    }

    /** The event ends with the first response after the last one that the lasting instance did not send. */
    private void timeEnd(GatewayClient load, String event, long startNanos, int lasting) throws InterruptedException {
        double seconds = Double.POSITIVE_INFINITY;
        try {
            POLL.until(() -> load.recentPorts().equals(Set.of(lasting)), () -> "the gateway still uses the instance");
            List<GatewayClient.Response> responses = load.since(startNanos);
            int end = responses.size() - 1;
            while (end > 0 && responses.get(end - 1).port() == lasting) {
                end--;
            }
            seconds = (responses.get(end).nanos() - startNanos) / 1e9;
        } catch (CommandException timeout) {
            log(String.valueOf(timeout.getMessage()));
        }
        add(event, seconds, load.since(startNanos));
    }

    private void add(String event, double seconds, List<GatewayClient.Response> responses) {
        long failed = responses.stream()
                .filter(response -> response.port() == GatewayClient.FAILED)
                .count();
        log(String.format(Locale.ROOT, "%s: %.2f s, %d failed", event, seconds, failed));
        samples.computeIfAbsent(event + ": seconds", key -> new ArrayList<>()).add(seconds);
        samples.computeIfAbsent(event + ": failed requests", key -> new ArrayList<>())
                .add((double) failed);
    }

    /** Each event follows a random pause, so that it is not in step with heartbeats and caches. */
    private void pause() throws InterruptedException {
        int longestMs = client == Registry.eureka && !oneSecond ? 35_000 : 5_000;
        TimeUnit.MILLISECONDS.sleep(ThreadLocalRandom.current().nextInt(longestMs));
    }

    /** Starts an application, and waits until it logs that its web server listens. */
    private ServerProcess start(Processes processes, Path directory, String project, int port, List<String> settings)
            throws InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                ServerProcess.JAVA,
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx256m",
                "-Djava.io.tmpdir=" + directory,
                "-jar",
                jar(project).toString(),
                "--server.port=" + port));
        command.addAll(settings);
        String name = project + "-" + port;
        ServerProcess process = processes.start(name, command);
        processes.await(name, POLL, "listening", () -> process.output().contains("started on port " + port));
        return process;
    }

    private Path jar(String project) {
        return applications.resolve(client.name()).resolve(project + ".jar");
    }
}
