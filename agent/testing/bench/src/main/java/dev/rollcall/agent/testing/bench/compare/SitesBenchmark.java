package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.storage.api.PutRequest;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures {@link LinkedSites}: lookups and changes beside two federated datacenters of Consul, the traffic, and the first copy. */
@Command(
        name = "sites",
        description =
                "Measures two sites on a slow link, and compares them with two datacenters of Consul. It needs a checkout,"
                        + " python3, curl, ip, user namespaces and /dev/net/tun.",
        footer = {"", "Example: rollcall bench sites --consul /usr/bin/consul"})
public final class SitesBenchmark extends ServersCommand {
    private static final int SERVICE_SIZE = 10;
    private static final int CHANGES_PER_SECOND = 5;
    private static final int PUTS_PER_TXN = 100;
    private static final int MAX_AGENTS = 10_000;
    private static final List<String> SERVICES = List.of("web", "unused");
    private static final List<String> PHASES = List.of("cold", "warm");
    private static final List<Reader> READERS = List.of(
            new Reader("Rollcall", LinkedSites.ROLLCALL, ""),
            new Reader("Consul, cached", LinkedSites.CONSUL, "&cached"),
            new Reader("Consul", LinkedSites.CONSUL, ""));

    /** A client of the sidecar at east. */
    private record Reader(String name, int port, String query) {
        HttpApi api() {
            return new HttpApi(LinkedSites.SIDECAR, port);
        }

        String path(String service) {
            return "/v1/health/service/" + service + "?dc=west&passing" + query;
        }
    }

    @Option(
            names = "--consul",
            paramLabel = "PATH",
            description = "Consul's executable; without it, no lookups and changes are measured")
    private @Nullable Path consul;

    @Option(names = "--round-trip", paramLabel = "MS", description = "of the link" + DEFAULT)
    private int roundTripMs = 80;

    @Option(names = "--lookups", paramLabel = "N", description = "lookups for each figure" + DEFAULT)
    private int lookups = 50;

    @Option(names = "--changes", paramLabel = "N", description = "changes for each figure" + DEFAULT)
    private int changes = 30;

    @Option(names = "--warm-up", paramLabel = "S", description = "seconds of lookups before the warm ones" + DEFAULT)
    private int warmUp = 6;

    @Option(
            names = "--cut",
            paramLabel = "S",
            description = "seconds from the cut of the link to the lookups" + DEFAULT)
    private int cut = 15;

    @Option(
            names = "--agents",
            split = ",",
            hideParamSyntax = true,
            paramLabel = "N,..",
            description = "client agents at east while bytes are counted (default: 10,500)")
    private List<Integer> agents = List.of(10, 500);

    @Option(names = "--window", paramLabel = "S", description = "seconds in which bytes are counted" + DEFAULT)
    private int window = 10;

    @Option(
            names = "--instances",
            split = ",",
            hideParamSyntax = true,
            paramLabel = "N,..",
            description = "sizes of the first copy (default: 5000,50000)")
    private List<Integer> instances = List.of(5_000, 50_000);

    @Override
    void validate() {
        refuseIf(lookups < 1 || changes < 1 || window < 1, "--lookups, --changes and --window must be at least 1");
        refuseIf(roundTripMs < 0 || warmUp < 0 || cut < 0, "--round-trip, --warm-up and --cut must be at least 0");
        agents.forEach(count -> requireRange("--agents", count, SERVICE_SIZE, MAX_AGENTS));
        instances.forEach(count -> requireRange("--instances", count, Integer.MAX_VALUE));
    }

    @Override
    boolean isIsolated() {
        return true;
    }

    @Override
    void run(Path launcher, Path directory) throws IOException, InterruptedException {
        Product rollcall = Product.rollcall(launcher);
        if (consul != null) {
            log("lookups and changes");
            try (LinkedSites sites = new LinkedSites(directory)) {
                startBoth(sites, rollcall, Product.consul(consul));
                compare(sites);
            }
        }
        for (int count : agents) {
            log("traffic with " + count + " agents");
            try (LinkedSites sites = new LinkedSites(directory)) {
                countBytes(sites, rollcall, count);
            }
        }
        for (int count : instances) {
            log("first copy of " + count + " instances");
            try (LinkedSites sites = new LinkedSites(directory)) {
                timeFirstCopy(sites, rollcall, count);
            }
        }
    }

    private void startBoth(LinkedSites sites, Product rollcall, Product rival)
            throws IOException, InterruptedException {
        sites.connect(roundTripMs);
        for (String host : List.of(LinkedSites.WEST, LinkedSites.EAST, LinkedSites.SIDECAR)) {
            sites.startConsul(rival, host);
            sites.startRollcall(rollcall, host);
        }
        addLink();
        for (int port : List.of(LinkedSites.ROLLCALL, LinkedSites.CONSUL)) {
            for (String service : SERVICES) {
                registerAll(new HttpApi(LinkedSites.WEST, port), service);
                HttpApi east = new HttpApi(LinkedSites.EAST, port);
                String path = "/v1/health/service/" + service + "?dc=west&passing";
                LinkedSites.POLL.until(() -> isComplete(east.tryGet(path).orElse("[]")), () -> "east lacks " + service);
            }
        }
    }

    private void compare(LinkedSites sites) throws IOException, InterruptedException {
        addLine(
                "round trip: p50 %.2f ms\n",
                Percentiles.of(20, sites::roundTripNanos).p50());
        MedianTable table = new MedianTable(READERS.stream().map(Reader::name).toList());
        for (String phase : PHASES) {
            for (Reader reader : READERS) {
                long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(phase.equals("warm") ? warmUp : 0);
                while (System.nanoTime() - endNanos < 0) {
                    reader.api().get(reader.path("web"));
                }
                table.add(
                        reader.name(),
                        "first lookup, " + phase + ", ms",
                        2,
                        lookupNanos(reader.api(), reader.path("web")) / 1e6);
                add(
                        table,
                        reader,
                        "lookup, " + phase,
                        Percentiles.of(lookups, () -> lookupNanos(reader.api(), reader.path("web"))));
                add(table, reader, "change, " + phase, Percentiles.of(changes, () -> changeNanos(reader)));
            }
        }
        sites.cut();
        TimeUnit.SECONDS.sleep(cut);
        for (Reader reader : READERS) {
            for (String service : SERVICES) {
                double ms = Double.NaN;
                try {
                    ms = lookupNanos(reader.api().withTimeout(5), reader.path(service)) / 1e6;
                } catch (IOException e) {
                    log("link cut, " + reader.name() + ", " + service + ": " + e.getMessage());
                }
                table.add(reader.name(), "link cut, lookup of " + service + ", ms; a dash if it fails", 2, ms);
            }
        }
        addTable(table);
        addLine("");
    }

    private static void add(MedianTable table, Reader reader, String what, Percentiles times) {
        table.add(reader.name(), what + ", p50 ms", 2, times.p50());
        table.add(reader.name(), what + ", p99 ms", 2, times.p99());
    }

    private static long lookupNanos(HttpApi api, String path) throws IOException {
        long startNanos = System.nanoTime();
        String list = api.get(path).body();
        long nanos = System.nanoTime() - startNanos;
        if (!isComplete(list)) {
            throw new IOException("the list is incomplete: " + list);
        }
        return nanos;
    }

    private static boolean isComplete(String list) {
        return new JsonArray(list).size() == SERVICE_SIZE;
    }

    /** Returns the time from a change at west until a blocking query at the sidecar has it. */
    private long changeNanos(Reader reader) throws IOException, InterruptedException {
        String version = "v" + System.nanoTime();
        try (LoadThreads workers = new LoadThreads(1)) {
            Future<Long> seenNanos = workers.start(() -> {
                HttpApi.Response list = reader.api().get(reader.path("web"));
                while (!list.body().contains("\"" + version + "\"")) {
                    list = reader.api().get(reader.path("web") + "&index=" + list.index());
                }
                return System.nanoTime();
            });
            // Consul's blocking query has to reach west first.
            TimeUnit.MILLISECONDS.sleep(60 + roundTripMs * 3L / 2);
            long sentNanos = System.nanoTime();
            register(new HttpApi(LinkedSites.WEST, reader.port()), "web", 0, version);
            return LoadThreads.await(seenNanos) - sentNanos;
        }
    }

    /** Each agent of the fleet subscribes to the service "common", which runs only at west. */
    private void countBytes(LinkedSites sites, Product rollcall, int count) throws IOException, InterruptedException {
        sites.connect(roundTripMs);
        HttpApi west = sites.startRollcall(rollcall, LinkedSites.WEST);
        HttpApi east = sites.startRollcall(rollcall, LinkedSites.EAST);
        registerAll(west, "common");
        addLink();
        atEast("failover", "common", "--to=west");
        List<String> options = List.of("-XX:+UseParallelGC", "-XX:TieredStopAtLevel=1");
        try (Fleet fleet = new Fleet(
                options,
                count,
                List.of(east.endpoint()),
                sites.directory(),
                sites.directory().resolve("agents.log"))) {
            fleet.execute("START");
            for (int total : List.of(0, window * CHANGES_PER_SECOND)) {
                long bytes = sites.linkBytes();
                double events = metric(east, "etcd_debugging_mvcc_events_total");
                double reads = metric(east, "etcd_mvcc_range_total");
                long startNanos = System.nanoTime();
                for (int change = 0; change < total; change++) {
                    sleepUntil(startNanos + TimeUnit.SECONDS.toNanos(change) / CHANGES_PER_SECOND);
                    register(west, "common", 0, "v" + change);
                }
                sleepUntil(startNanos + TimeUnit.SECONDS.toNanos(window));
                addLine(
                        "%d agents, %d changes in %d s: %d bytes on the link; %.0f watch events and %.0f reads at east",
                        count,
                        total,
                        window,
                        sites.linkBytes() - bytes,
                        metric(east, "etcd_debugging_mvcc_events_total") - events,
                        metric(east, "etcd_mvcc_range_total") - reads);
            }
        }
    }

    private static void sleepUntil(long nanos) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(nanos - System.nanoTime());
    }

    private static double metric(HttpApi agent, String name) throws IOException {
        return agent.get("/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith(name))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .sum();
    }

    private void timeFirstCopy(LinkedSites sites, Product rollcall, int count)
            throws IOException, InterruptedException {
        sites.connect(roundTripMs);
        HttpApi west = sites.startRollcall(rollcall, LinkedSites.WEST);
        HttpApi east = sites.startRollcall(rollcall, LinkedSites.EAST);
        for (int first = 0; first < count; first += PUTS_PER_TXN) {
            List<JsonObject> puts = IntStream.range(first, Math.min(first + PUTS_PER_TXN, count))
                    .mapToObj(SitesBenchmark::put)
                    .toList();
            west.send(
                    "POST",
                    "/v3/kv/txn",
                    "application/json",
                    JsonObject.of("success", puts).encode());
        }
        Poll poll = LinkedSites.POLL;
        try (LoadThreads workers = new LoadThreads(1)) {
            for (String phase : PHASES) {
                long bytes = sites.linkBytes();
                Future<String> command = workers.start(() -> addLink("--force"));
                poll.until(() -> !link(east).isEmpty(), () -> "the link is not stored");
                long startNanos = System.nanoTime();
                poll.until(() -> "up".equals(link(east).getString("state")), () -> "the link is not up");
                double seconds = (System.nanoTime() - startNanos) / 1e9;
                poll.until(() -> link(east).getInteger("instances", 0) == count, () -> "not all instances are copied");
                LoadThreads.await(command);
                addLine(
                        "first copy of %d instances, %s: %.2f s, %d bytes on the link",
                        count, phase, seconds, sites.linkBytes() - bytes);
                atEast("site", "remove", "west");
                poll.until(() -> link(east).isEmpty(), () -> "the link is not removed");
            }
        }
    }

    /** Returns the state of the only link; no fields if there is none. */
    private static JsonObject link(HttpApi east) throws IOException {
        JsonArray links = new JsonObject(east.get("/v1/sites").body()).getJsonArray("links");
        return links.isEmpty() ? new JsonObject() : links.getJsonObject(0);
    }

    /** Returns an operation of etcd's JSON gateway. */
    private static JsonObject put(int number) {
        PutRequest put = InstanceRecords.put(InstanceRecords.instance("s" + number / SERVICE_SIZE, "i" + number, number)
                .tags(List.of("http", "stable"))
                .meta(Map.of("version", "7")));
        Base64.Encoder base64 = Base64.getEncoder();
        return JsonObject.of(
                "request_put",
                JsonObject.of(
                        "key", base64.encodeToString(put.getKey().toByteArray()),
                        "value", base64.encodeToString(put.getValue().toByteArray())));
    }

    private static void registerAll(HttpApi west, String service) throws IOException {
        for (int number = 0; number < SERVICE_SIZE; number++) {
            register(west, service, number, "first");
        }
    }

    private static void register(HttpApi west, String service, int number, String version) throws IOException {
        JsonObject instance = JsonObject.of(
                "Name",
                service,
                "ID",
                service + "-" + number,
                "Address",
                "10.2.0." + (100 + number),
                "Port",
                8080,
                "Tags",
                List.of(version));
        west.put("/v1/agent/service/register", instance.encode());
    }

    private static String addLink(String... flags) {
        Stream<String> words =
                Stream.of("site", "add", "west", "--join=" + LinkedSites.WEST + ":" + LinkedSites.ROLLCALL);
        return atEast(Stream.concat(words, Stream.of(flags)).toArray(String[]::new));
    }

    private static String atEast(String... words) {
        Stream<String> east = Stream.of("--endpoints=" + LinkedSites.EAST + ":" + LinkedSites.ROLLCALL);
        return Product.output(Stream.concat(Stream.of(words), east).toList());
    }
}
