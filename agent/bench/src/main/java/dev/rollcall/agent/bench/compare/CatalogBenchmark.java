package dev.rollcall.agent.bench.compare;

import dev.rollcall.agent.channel.GrpcChannel;
import dev.rollcall.agent.channel.GrpcClient;
import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.registry.model.Instance;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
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
    private static final int TIMEOUT_S = 120;
    private static final double NANOS_PER_MS = 1e6;
    private static final String NO_INDEX = " or weight == 0";
    private static final Map<String, String> FILTERS = new LinkedHashMap<>();

    static {
        FILTERS.put("one instance", "id == \"s1-i42\"");
        FILTERS.put("a service's instances in a zone", "service == s1 and zone == \"eu-1\"");
        FILTERS.put(
                "a zone, a tag and metadata", "zone == \"eu-3\" and tags contains \"c7\" and meta.version != \"3\"");
    }

    private final HttpClient http = HttpClient.newHttpClient();
    private final GrpcClient client = new GrpcClient(1);
    private final Cluster agent;

    public CatalogBenchmark(Path directory, Path launcher) {
        agent = new Cluster(Product.rollcall(launcher), 1, directory, client, false);
    }

    /**
     * Runs the queries with each number of instances.
     *
     * @param sizes numbers of instances, ascending
     * @param log receives each step
     * @return tables in Markdown
     */
    public String run(List<Integer> sizes, Consumer<String> log) throws InterruptedException {
        StringBuilder queries = new StringBuilder("""
            | instances | filter | found | index p50 ms | p99 ms | whole list p50 ms | p99 ms |
            |---|---|---|---|---|---|---|
            """);
        String start = "";
        agent.start();
        int registered = 0;
        try {
            for (int size : sizes) {
                log.accept(size + " instances: registering");
                register(agent, registered, size);
                registered = size;
                awaitInstances(size);
                if (start.isEmpty()) {
                    start = measureIndexStart();
                }
                awaitIndex(size);
                for (String filter : FILTERS.values()) {
                    measure(path(filter), WARM_UP);
                    measure(path("(" + filter + ")" + NO_INDEX), WARM_UP);
                }
                for (Map.Entry<String, String> filter : FILTERS.entrySet()) {
                    log.accept(size + " instances: " + filter.getKey());
                    queries.append(row(size, filter.getKey(), filter.getValue()));
                }
            }
        } catch (IOException e) {
            throw new CommandException("a query failed: " + e.getMessage());
        }
        return start + "\n" + queries;
    }

    @Override
    public void close() {
        agent.close();
        client.close();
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
        await("the index has not started", () -> catalog().getString("state").equals("running"));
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

    private String row(int size, String name, String filter) throws IOException, InterruptedException {
        String indexed = path(filter);
        String scan = path("(" + filter + ")" + NO_INDEX);
        int found = get(indexed).getJsonArray("instances").size();
        if (found != get(scan).getJsonArray("instances").size()) {
            throw new CommandException("'" + filter + "' finds other instances without the index");
        }
        double[] indexedMs = measure(indexed, QUERIES);
        double[] scanMs = measure(scan, QUERIES);
        return String.format(
                Locale.ROOT,
                "| %,d | %s | %d | %.2f | %.2f | %.2f | %.2f |%n",
                size,
                name,
                found,
                indexedMs[0],
                indexedMs[1],
                scanMs[0],
                scanMs[1]);
    }

    /** Returns the median and the 99th percentile of sequential queries, in milliseconds. */
    private double[] measure(String path, int queries) throws IOException, InterruptedException {
        double[] ms = new double[queries];
        for (int i = 0; i < queries; i++) {
            long startNanos = System.nanoTime();
            get(path);
            ms[i] = (System.nanoTime() - startNanos) / NANOS_PER_MS;
        }
        Arrays.sort(ms);
        return new double[] {ms[queries / 2], ms[queries * 99 / 100]};
    }

    private void awaitInstances(int size) throws IOException, InterruptedException {
        String last = "/v1/services/s" + (size - 1) / INSTANCES_PER_SERVICE + "?all=true";
        await(
                "the agent does not list " + size + " instances",
                () -> get(last).getJsonArray("instances").size() == (size - 1) % INSTANCES_PER_SERVICE + 1);
    }

    private void awaitIndex(int size) throws IOException, InterruptedException {
        await("the index does not hold " + size + " instances", () -> {
            get(path("id == none"));
            return catalog().getInteger("instances") == size;
        });
    }

    private interface Condition {
        boolean isTrue() throws IOException, InterruptedException;
    }

    private static void await(String failure, Condition condition) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        while (!condition.isTrue()) {
            if (System.nanoTime() - startNanos > TIMEOUT_S * 1e9) {
                throw new CommandException(failure + " after " + TIMEOUT_S + " s");
            }
            Thread.sleep(1);
        }
    }

    private JsonObject catalog() throws IOException, InterruptedException {
        return get("/v1/agent").getJsonObject("catalog");
    }

    private static String path(String filter) {
        return "/v1/instances?filter=" + URLEncoder.encode(filter, StandardCharsets.UTF_8);
    }

    private JsonObject get(String path) throws IOException, InterruptedException {
        URI uri = URI.create("http://" + agent.endpoints().get(0) + path);
        HttpResponse<String> response =
                http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new IOException("status " + response.statusCode() + " for " + path + ": " + response.body());
        }
        return new JsonObject(response.body());
    }
}
