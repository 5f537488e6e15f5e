package dev.rollcall.agent.testing.it.shipped;

import static dev.rollcall.agent.testing.it.shipped.PodContainer.objects;
import static dev.rollcall.agent.testing.it.shipped.SyncedCluster.SERVICES;
import static dev.rollcall.agent.testing.it.shipped.SyncedCluster.SLICES;
import static dev.rollcall.agent.testing.it.shipped.SyncedCluster.json;
import static dev.rollcall.agent.testing.it.shipped.SyncedCluster.records;
import static dev.rollcall.agent.testing.it.shipped.SyncedCluster.service;
import static dev.rollcall.agent.testing.it.shipped.SyncedCluster.slice;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.shipped.SyncedCluster.Replica;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Syncs 1,000 and 10,000 endpoints with the memory of the chart's container, and prints its delay and its use of memory. */
@LongTest
class SyncScaleIT {
    private static final int CHANGES = Integer.getInteger("sync.changes", 50);

    /** With 1, all endpoints belong to one Service. */
    private static final int MAX_SERVICES = Integer.getInteger("sync.services", 100);

    @Test
    void tenThousandEndpointsFitAndARestartRewritesNone(@TempDir Path directory) throws Exception {
        try (SyncedCluster cluster = new SyncedCluster(directory)) {
            cluster.api.create(SERVICES, service("probe", "register", "true"));
            cluster.api.create(SLICES, slice("probe", 0, "10.200.0.1"));
            for (int i = 0; i < 100; i++) {
                String name = "s" + i % MAX_SERVICES;
                if (i < MAX_SERVICES) {
                    cluster.api.create(SERVICES, service(name, "register", "true"));
                }
                cluster.api.create(SLICES, podSlice(name, i));
                if (i == 9 || i == 99) {
                    measure(cluster, directory, 100 * (i + 1));
                }
            }
        }
    }

    private static JsonObject podSlice(String service, int number) {
        JsonObject slice = slice(
                service,
                number,
                IntStream.rangeClosed(1, 100)
                        .mapToObj(host -> "10.1." + number + "." + host)
                        .toArray(String[]::new));
        for (JsonObject one : objects(slice, "endpoints")) {
            String pod = service + "-7d9f8c6b5-" + Integer.toHexString(one.hashCode());
            one.mergeIn(json(
                    "{'zone':'eu-1','nodeName':'node-1','conditions':{'ready':true},'targetRef':{'kind':'Pod','namespace':'default','name':'"
                            + pod + "'}}"));
        }
        return slice;
    }

    private static void measure(SyncedCluster cluster, Path directory, int endpoints) throws Exception {
        try (AgentProcess voter = AgentProcess.singleVoter("n" + endpoints, directory)) {
            voter.start();
            int port = voter.clientPort();
            new AgentMonitor(port).awaitReady();
            JsonArray before = null;
            for (String run : List.of("first start", "restart")) {
                Replica sync = cluster.start("127.0.0.1:" + port, "ROLLCALL_JAVA_OPTS=-XX:MaxRAM=256m")
                        .awaitReady()
                        .awaitActive();
                cluster.await(endpoints + 1.0, () -> sync.monitor().metric("rollcall_sync_instances"));
                Process process = sync.command().process;
                System.out.printf(
                        "sync: %d endpoints, %s: %d ms of CPU%n",
                        endpoints,
                        run,
                        process.info().totalCpuDuration().orElseThrow().toMillis());
                for (String phase : before == null ? List.of("cold", "warm") : List.of("cold")) {
                    measureChanges(cluster, port, phase);
                }
                long peakMiB = Long.parseLong(Files.readString(Path.of("/proc/" + process.pid() + "/status"))
                                .replaceAll("(?s).*VmHWM:\\s*(\\d+).*", "$1"))
                        >> 10;
                System.out.printf("sync:   at most %d MiB resident%n", peakMiB);
                assertTrue(peakMiB < 256, peakMiB + " MiB");
                JsonArray after = records(port, "s");
                assertTrue(before == null || before.equals(after), "the restart has rewritten a record");
                before = after;
                sync.stop();
            }
        }
    }

    /** Times each change from its request until a watch of the API server has it, and until an event stream of the voter has. */
    private static void measureChanges(SyncedCluster cluster, int port, String phase) throws Exception {
        ExecutorService readers = Executors.newFixedThreadPool(2);
        long[][] nanos = new long[2][CHANGES];
        try (Stream<JsonObject> watch = cluster.api.api().watch(SLICES);
                Stream<String> gateway = new Callers(null)
                        .later(
                                Who.LOCAL,
                                port,
                                "GET /v1/services/probe",
                                HttpResponse.BodyHandlers.ofLines(),
                                "Accept",
                                "text/event-stream")
                        .join()
                        .body()) {
            List<Iterator<?>> streams = List.of(watch.iterator(), gateway.iterator());
            for (int i = 0; i < CHANGES; i++) {
                String zone = UUID.randomUUID().toString();
                var arrivals = streams.stream()
                        .map(stream -> readers.submit(() -> arrival(stream, zone)))
                        .toList();
                // An agent sends at most one update of a service in 50 ms, so faster changes would measure only that.
                Thread.sleep(60);
                long sent = System.nanoTime();
                cluster.api.patch(
                        SLICES + "/probe-0",
                        json("{'endpoints':[{'addresses':['10.200.0.1'],'zone':'" + zone + "'}]}"));
                for (int reader = 0; reader < 2; reader++) {
                    nanos[reader][i] = arrivals.get(reader).get(2, TimeUnit.MINUTES) - sent;
                }
            }
        } finally {
            readers.shutdownNow();
        }
        System.out.printf("sync:   %s: watch %s, gateway %s%n", phase, percentiles(nanos[0]), percentiles(nanos[1]));
    }

    private static long arrival(Iterator<?> stream, String text) {
        while (true) {
            if (stream.next().toString().contains(text)) {
                return System.nanoTime();
            }
        }
    }

    private static String percentiles(long[] nanos) {
        Arrays.sort(nanos);
        return "p50 %.1f ms, p99 %.1f ms".formatted(nanos[CHANGES / 2] / 1e6, nanos[CHANGES * 99 / 100] / 1e6);
    }
}
