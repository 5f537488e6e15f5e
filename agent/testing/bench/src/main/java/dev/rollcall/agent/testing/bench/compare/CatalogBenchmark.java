package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.agent.testing.bench.compare.Datacenter.Agent;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures filtered queries to an agent with many instances. Each filter is also measured in an equivalent form that
 * the index does not support, so that the agent scans all instances.
 */
@Command(
        name = "catalog",
        description = "Measures filtered queries to an agent with many instances, with and without its index.",
        footer = {"", "Example: rollcall bench catalog --instances 1000,10000"})
public final class CatalogBenchmark extends ServersCommand {
    private static final int MAX_INSTANCES = 1_000_000;
    private static final int INSTANCES_PER_SERVICE = 100;
    private static final int ZONES = 4;
    private static final int COLOURS = 500;
    private static final int QUERIES = 500;
    private static final int WARM_UP = 1_000;
    private static final Poll POLL = new Poll(120, 1);
    private static final double NANOS_PER_MS = 1e6;
    private static final String NO_INDEX = " or weight == 0";
    private static final List<Filter> FILTERS = List.of(
            new Filter("one instance", "id == \"s1-i42\""),
            new Filter("a service's instances in a zone", "service == s1 and zone == \"eu-1\""),
            new Filter(
                    "a zone, a tag and metadata",
                    "zone == \"eu-3\" and tags contains \"c7\" and meta.version != \"3\""));

    private record Filter(String name, String expression, String indexed, String scan) {
        Filter(String name, String expression) {
            this(name, expression, path(expression), path("(" + expression + ")" + NO_INDEX));
        }
    }

    @Option(
            names = "--instances",
            paramLabel = "N",
            split = ",",
            hideParamSyntax = true,
            description = "numbers of instances, ascending (default: 10000,100000)")
    private List<Integer> instances = List.of(10_000, 100_000);

    @Override
    void validate() {
        int before = 0;
        for (int size : instances) {
            refuseIf(size <= before || size > MAX_INSTANCES, "--instances: ascending numbers up to 1,000,000 expected");
            before = size;
        }
    }

    @Override
    void run(Path launcher, Path directory) throws IOException, InterruptedException {
        try (Cluster voter = new Cluster(launcher, 1, directory)) {
            voter.start();
            Agent agent = new Agent(voter.member(0), voter.endpoints().get(0).port(), 0, 0);
            int registered = 0;
            for (int size : instances) {
                log(size + " instances: registering");
                register(voter, registered, size);
                awaitInstances(agent, size);
                if (registered == 0) {
                    measureIndexStart(agent);
                    addLine("\n| instances | filter | found | index p50 ms | p99 ms | whole list p50 ms | p99 ms |");
                    addLine("|---|---|---|---|---|---|---|");
                }
                registered = size;
                POLL.until(() -> indexed(agent) == size, () -> "the index does not hold " + size + " instances");
                for (Filter filter : FILTERS) {
                    measure(agent, filter.indexed(), WARM_UP);
                    measure(agent, filter.scan(), WARM_UP);
                }
                for (Filter filter : FILTERS) {
                    log(size + " instances: " + filter.name());
                    addRow(agent, size, filter);
                }
            }
        }
    }

    /** Puts instances of the services {@code s0}, {@code s1} and so on. */
    static void register(Cluster agent, int from, int to) throws InterruptedException {
        GrpcChannel channel = agent.connect(0);
        InstanceRecords.putAll(channel, to - from, i -> instance(from + i));
        channel.close();
    }

    private static ServiceInstance.Builder instance(int number) {
        String service = "s" + number / INSTANCES_PER_SERVICE;
        int index = number % INSTANCES_PER_SERVICE;
        return InstanceRecords.instance(service, service + "-i" + index, number)
                .zone("eu-" + number % ZONES)
                .tags(List.of("http", "c" + number % COLOURS))
                .meta(Map.of("version", Integer.toString(index % 5), "team", "t" + number % 20, "host", "h" + number));
    }

    /** Measures the first query, which makes the agent start its index. */
    private void measureIndexStart(Agent agent) throws IOException, InterruptedException {
        long pid = agent.process().pid();
        double residentMb = ProcFiles.residentMb(pid);
        int threads = ProcFiles.threads(pid);
        long startNanos = System.nanoTime();
        agent.json(path("id == none"));
        double firstMs = (System.nanoTime() - startNanos) / NANOS_PER_MS;
        POLL.until(() -> catalog(agent).getString("state").equals("running"), () -> "the index has not started");
        addLine("| the index | |\n|---|---|");
        addLine("| first query, ms | %.0f |", firstMs);
        addLine("| start, ms | %.0f |", (System.nanoTime() - startNanos) / NANOS_PER_MS);
        addLine("| more resident memory, MB | %.0f |", ProcFiles.residentMb(pid) - residentMb);
        addLine("| more threads | %d |", ProcFiles.threads(pid) - threads);
    }

    private void addRow(Agent agent, int size, Filter filter) throws IOException, InterruptedException {
        int found = agent.json(filter.indexed()).getJsonArray("instances").size();
        if (found != agent.json(filter.scan()).getJsonArray("instances").size()) {
            throw new CommandException("'" + filter.expression() + "' finds other instances without the index");
        }
        Percentiles indexedMs = measure(agent, filter.indexed(), QUERIES);
        Percentiles scanMs = measure(agent, filter.scan(), QUERIES);
        addLine(
                "| %,d | %s | %d | %.2f | %.2f | %.2f | %.2f |",
                size, filter.name(), found, indexedMs.p50(), indexedMs.p99(), scanMs.p50(), scanMs.p99());
    }

    /** Returns the median and the 99th percentile of sequential queries, in milliseconds. */
    private static Percentiles measure(Agent agent, String path, int queries) throws IOException, InterruptedException {
        return Percentiles.of(queries, () -> {
            long startNanos = System.nanoTime();
            agent.json(path);
            return System.nanoTime() - startNanos;
        });
    }

    private static void awaitInstances(Agent agent, int size) throws IOException, InterruptedException {
        String last = "/v1/services/s" + (size - 1) / INSTANCES_PER_SERVICE + "?all=true";
        POLL.until(
                () -> agent.json(last).getJsonArray("instances").size() == (size - 1) % INSTANCES_PER_SERVICE + 1,
                () -> "the agent does not list " + size + " instances");
    }

    private static int indexed(Agent agent) throws IOException {
        agent.json(path("id == none"));
        return catalog(agent).getInteger("instances");
    }

    private static JsonObject catalog(Agent agent) throws IOException {
        return agent.json("/v1/agent").getJsonObject("catalog");
    }

    private static String path(String filter) {
        return "/v1/instances?filter=" + HttpCall.escape(filter);
    }
}
