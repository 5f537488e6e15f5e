package dev.rollcall.agent.bench.compare;

import dev.rollcall.agent.channel.GrpcChannel;
import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.registry.model.Instance;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Measures filtered queries to an agent with many instances. Each filter is also measured in an equivalent form that
 * the index does not support, so that the agent scans all instances.
 */
public final class CatalogBenchmark implements AutoCloseable {
    private static final int INSTANCES_PER_SERVICE = 100;
    private static final int ZONES = 4;
    private static final int COLOURS = 500;
    private static final int QUERIES = 500;
    private static final int WARM_UP = 1_000;
    private static final Poll POLL = new Poll(120, 1);
    private static final double NANOS_PER_MS = 1e6;
    private static final String NO_INDEX = " or weight == 0";
    private static final Map<String, String> FILTERS = new LinkedHashMap<>();

    static {
        FILTERS.put("one instance", "id == \"s1-i42\"");
        FILTERS.put("a service's instances in a zone", "service == s1 and zone == \"eu-1\"");
        FILTERS.put(
                "a zone, a tag and metadata", "zone == \"eu-3\" and tags contains \"c7\" and meta.version != \"3\"");
    }

    private final Datacenter.Agent http;
    private final Cluster agent;

    public CatalogBenchmark(Path directory, Path launcher) {
        agent = new Cluster(Product.rollcall(launcher), 1, directory, null);
        http = new Datacenter.Agent(agent.member(0), agent.endpoints().get(0).port(), 0, 0);
    }

    /**
     * Runs the queries with each number of instances.
     *
     * @param sizes numbers of instances, ascending
     * @param log receives each step
     * @return tables in Markdown
     */
    public String run(List<Integer> sizes, Consumer<String> log) throws IOException, InterruptedException {
        StringBuilder queries = new StringBuilder("""
            | instances | filter | found | index p50 ms | p99 ms | whole list p50 ms | p99 ms |
            |---|---|---|---|---|---|---|
            """);
        String start = "";
        agent.start();
        int registered = 0;
        for (int size : sizes) {
            log.accept(size + " instances: registering");
            register(agent, registered, size);
            registered = size;
            awaitInstances(size);
            if (start.isEmpty()) {
                start = measureIndexStart();
            }
            POLL.until(() -> indexed() == size, () -> "the index does not hold " + size + " instances");
            for (String filter : FILTERS.values()) {
                measure(path(filter), WARM_UP);
                measure(path("(" + filter + ")" + NO_INDEX), WARM_UP);
            }
            for (Map.Entry<String, String> filter : FILTERS.entrySet()) {
                log.accept(size + " instances: " + filter.getKey());
                queries.append(row(size, filter.getKey(), filter.getValue()));
            }
        }
        return start + "\n" + queries;
    }

    @Override
    public void close() {
        agent.close();
    }

    /** Puts instances of the services {@code s0}, {@code s1} and so on. */
    static void register(Cluster agent, int from, int to) throws InterruptedException {
        GrpcChannel channel = agent.connect(0);
        InstanceRecords.putAll(channel, to - from, i -> instance(from + i));
        channel.close();
    }

    private static Instance.Builder instance(int number) {
        String service = "s" + number / INSTANCES_PER_SERVICE;
        int index = number % INSTANCES_PER_SERVICE;
        return InstanceRecords.instance(service, service + "-i" + index, number)
                .zone("eu-" + number % ZONES)
                .tags(List.of("http", "c" + number % COLOURS))
                .meta(Map.of("version", Integer.toString(index % 5), "team", "t" + number % 20, "host", "h" + number));
    }

    /** Measures the first query, which makes the agent start its index. */
    private String measureIndexStart() throws IOException, InterruptedException {
        long pid = agent.member(0).pid();
        double residentMb = ProcFiles.residentMb(pid);
        int threads = ProcFiles.threads(pid);
        long startNanos = System.nanoTime();
        get(path("id == none"));
        double firstMs = (System.nanoTime() - startNanos) / NANOS_PER_MS;
        POLL.until(() -> catalog().getString("state").equals("running"), () -> "the index has not started");
        return String.format(
                Locale.ROOT,
                """
                | the index | |
                |---|---|
                | first query, ms | %.0f |
                | start, ms | %.0f |
                | more resident memory, MB | %.0f |
                | more threads | %d |
                """,
                firstMs,
                (System.nanoTime() - startNanos) / NANOS_PER_MS,
                ProcFiles.residentMb(pid) - residentMb,
                ProcFiles.threads(pid) - threads);
    }

    private String row(int size, String name, String filter) throws IOException {
        String indexed = path(filter);
        String scan = path("(" + filter + ")" + NO_INDEX);
        int found = get(indexed).getJsonArray("instances").size();
        if (found != get(scan).getJsonArray("instances").size()) {
            throw new CommandException("'" + filter + "' finds other instances without the index");
        }
        Percentiles indexedMs = measure(indexed, QUERIES);
        Percentiles scanMs = measure(scan, QUERIES);
        return String.format(
                Locale.ROOT,
                "| %,d | %s | %d | %.2f | %.2f | %.2f | %.2f |%n",
                size,
                name,
                found,
                indexedMs.p50(),
                indexedMs.p99(),
                scanMs.p50(),
                scanMs.p99());
    }

    /** Returns the median and the 99th percentile of sequential queries, in milliseconds. */
    private Percentiles measure(String path, int queries) throws IOException {
        double[] ms = new double[queries];
        for (int i = 0; i < queries; i++) {
            long startNanos = System.nanoTime();
            get(path);
            ms[i] = (System.nanoTime() - startNanos) / NANOS_PER_MS;
        }
        return Percentiles.of(ms);
    }

    private void awaitInstances(int size) throws IOException, InterruptedException {
        String last = "/v1/services/s" + (size - 1) / INSTANCES_PER_SERVICE + "?all=true";
        POLL.until(
                () -> get(last).getJsonArray("instances").size() == (size - 1) % INSTANCES_PER_SERVICE + 1,
                () -> "the agent does not list " + size + " instances");
    }

    private int indexed() throws IOException {
        get(path("id == none"));
        return catalog().getInteger("instances");
    }

    private JsonObject catalog() throws IOException {
        return get("/v1/agent").getJsonObject("catalog");
    }

    private static String path(String filter) {
        return "/v1/instances?filter=" + HttpCall.escape(filter);
    }

    private JsonObject get(String path) throws IOException {
        return new JsonObject(http.get(path).body());
    }
}
