package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.agent.discovery.catalog.filter.Expression;
import dev.rollcall.agent.discovery.catalog.filter.Filter;
import dev.rollcall.registry.core.table.TableSnapshot;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/**
 * Compares queries through the catalog's index with full scans. One process measures one number of instances.
 */
public final class CatalogBenchmark {
    private static final long QUERY_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final int PER_SERVICE = 100;

    private static final Map<String, String> FILTERS = filters();

    private CatalogBenchmark() {}

    private static Map<String, String> filters() {
        Map<String, String> filters = new LinkedHashMap<>();
        filters.put("address", "address == \"10.0.0.7\"");
        filters.put("service", "service == \"svc-5\"");
        filters.put("tag, zone, not version", "tags contains x1 and zone == z1 and meta.version != 7");
        filters.put("a tenth of all", "meta.version == 7");
        filters.put("regular expression", "meta.node matches \"^node-7$\"");
        return filters;
    }

    /** @param args the number of instances */
    public static void main(String[] args) throws IOException {
        int count = Integer.parseInt(args[0]);
        PrintStream out = System.out;
        Vertx vertx = Vertx.vertx();
        List<ServiceInstance> instances = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            instances.add(instance(i, count / PER_SERVICE));
        }
        TableSnapshot snapshot =
                new InstanceStore(vertx, instances).table().all().snapshot();
        instances.clear();
        long heap = heapBytes();
        long resident = residentKib();
        int threads = ManagementFactory.getThreadMXBean().getThreadCount();
        long start = System.nanoTime();
        InstanceIndex index = IndexLoader.start();
        long started = System.nanoTime();
        index.update(snapshot, Integer.MAX_VALUE);
        long filled = System.nanoTime();
        out.printf(
                Locale.ROOT,
                "%,d instances: start %d ms, fill %d ms, heap %+d MiB (%d bytes each), resident %+d MiB, %+d threads%n",
                count,
                TimeUnit.NANOSECONDS.toMillis(started - start),
                TimeUnit.NANOSECONDS.toMillis(filled - started),
                (heapBytes() - heap) >> 20,
                (heapBytes() - heap) / count,
                (residentKib() - resident) >> 10,
                ManagementFactory.getThreadMXBean().getThreadCount() - threads);
        out.println("| Filter | Found | All instances, p50 us | Index, p50 us |\n|---|---|---|---|");
        for (Map.Entry<String, String> named : FILTERS.entrySet()) {
            Expression<ServiceInstance> filter = Filter.parse(named.getValue());
            Expression<ServiceInstance> indexed = index.indexed(filter);
            IntSupplier scan = () -> (int) snapshot.services().stream()
                    .flatMap(view -> view.instances().stream())
                    .filter(instance -> filter.test(instance, CatalogBenchmark::noLimit))
                    .count();
            String byIndex = indexed == null
                    ? "-"
                    : median(() -> (int) index.find(Objects.requireNonNull(indexed)).stream()
                            .filter(instance -> filter.test(instance, CatalogBenchmark::noLimit))
                            .count());
            out.printf("| %s | %,d | %s | %s |%n", named.getKey(), scan.getAsInt(), median(scan), byIndex);
        }
        // The threads of Hazelcast and Vert.x would keep the process running.
        System.exit(0);
    }

    private static String median(IntSupplier query) {
        List<Long> times = new ArrayList<>();
        long end = System.nanoTime() + QUERY_NANOS;
        int found = 0;
        while (System.nanoTime() - end < 0 || times.size() < 10) {
            long start = System.nanoTime();
            found += query.getAsInt();
            times.add(System.nanoTime() - start);
        }
        // The first half is warm-up.
        List<Long> warm = times.subList(times.size() / 2, times.size());
        warm.sort(null);
        return String.format(Locale.ROOT, "%,d", found < 0 ? 0 : warm.get(warm.size() / 2) / 1_000);
    }

    private static ServiceInstance instance(int number, int services) {
        return ServiceInstance.builder("svc-" + number % services, "i-" + number, new AgentIdentity("a" + number, 1))
                .address(
                        "10." + number / 62_500 % 250 + "." + number / 250 % 250 + "." + number % 250,
                        8_000 + number % 100)
                .status(number % 20 == 0 ? Status.CRITICAL : Status.PASSING)
                .zone("z" + number % 5)
                .tags(List.of("t" + number % 7, "x" + number % 50))
                .meta(Map.of("version", "" + number % 10, "node", "node-" + number / 10, "team", "team-" + number % 30))
                .weight(100)
                .ttlSeconds(10)
                .build();
    }

    private static long heapBytes() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    private static long residentKib() throws IOException {
        return Files.readAllLines(Path.of("/proc/self/status")).stream()
                .filter(line -> line.startsWith("VmRSS:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .sum();
    }

    private static void noLimit() {}
}
