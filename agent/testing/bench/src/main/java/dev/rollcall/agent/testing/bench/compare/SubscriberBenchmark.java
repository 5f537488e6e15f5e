package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.model.ServiceInstance;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Measures the time until a change of one service reaches all of its subscribers, and the agent's processor time. The
 * agent also holds many other instances.
 */
final class SubscriberBenchmark {
    private static final int INSTANCES_PER_SERVICE = 20;
    private static final int WARM_UP = 100;
    /** Longer than the time in which an agent joins several changes of a service. */
    private static final long PAUSE_MS = 100;

    private static final String WATCHED = "watched";

    private final Cluster agent;
    private final ServersCommand command;
    private int change;

    SubscriberBenchmark(Cluster agent, ServersCommand command) {
        this.agent = agent;
        this.command = command;
    }

    /** Adds a table in Markdown to the result of the command. */
    void run(int instances, int subscribers, int changes) throws InterruptedException {
        agent.start();
        GrpcChannel writer = agent.connect(0);
        InstanceRecords.change(writer, WATCHED, 0);
        double emptyHeap = liveHeapBytes();
        command.log("registering " + instances + " instances");
        InstanceRecords.putAll(writer, instances, SubscriberBenchmark::instance);
        double perInstance = (liveHeapBytes() - emptyHeap) / instances;
        StoreEndpoint endpoint = agent.endpoints().get(0);
        command.addLine("""
                | Subscribers | Change until the last one has it, p50 ms | p99 ms | Agent's CPU per change, ms | per subscriber, us | Heap per subscriber, KiB |
                |---|---|---|---|---|---|""");
        // The first kind would otherwise also warm up the code that all of them share.
        try (Subscribers first = new Subscribers(endpoint, WATCHED, Subscribers.Kind.BLOCKING_QUERIES, 1)) {
            measure(writer, first, WARM_UP);
        }
        for (Subscribers.Kind kind : Subscribers.Kind.values()) {
            command.log(subscribers + " " + kind.text);
            double heap = liveHeapBytes();
            try (Subscribers all = new Subscribers(endpoint, WATCHED, kind, subscribers)) {
                measure(writer, all, WARM_UP);
                double beforeUs = agent.cpuUs();
                Percentiles ms = measure(writer, all, changes);
                double cpuUs = (agent.cpuUs() - beforeUs) / changes;
                double heapKib = (liveHeapBytes() - heap) / subscribers / 1_024;
                command.log(command.addLine(
                        "| %d %s | %.1f | %.1f | %.2f | %.1f | %.1f |",
                        subscribers, kind.text, ms.p50(), ms.p99(), cpuUs / 1_000, cpuUs / subscribers, heapKib));
            }
        }
        command.log("changes of a service without subscribers");
        Subscribers others = new Subscribers(endpoint, WATCHED, Subscribers.Kind.BLOCKING_QUERIES, subscribers);
        try {
            double cpuUs = agent.cpuUs();
            for (int i = 0; i < changes; i++) {
                InstanceRecords.change(writer, "other", i + 1);
                TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
            }
            double cpuMs = (agent.cpuUs() - cpuUs) / changes / 1_000;
            command.addLine(
                    "| 0, with %d blocking queries for another service | - | - | %.2f | - | - |", subscribers, cpuMs);
        } finally {
            others.close();
        }
        command.addLine("%nHeap in use per instance: %.0f bytes", perInstance);
    }

    private Percentiles measure(GrpcChannel writer, Subscribers all, int changes) throws InterruptedException {
        return Percentiles.of(changes, () -> {
            all.expect(++change);
            long startNanos = System.nanoTime();
            InstanceRecords.change(writer, WATCHED, change);
            long nanos = all.awaitLast() - startNanos;
            TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
            return nanos;
        });
    }

    private static ServiceInstance.Builder instance(int number) {
        String service = "s" + number / INSTANCES_PER_SERVICE;
        return InstanceRecords.instance(service, service + "-i" + number % INSTANCES_PER_SERVICE, number)
                .zone("eu-" + number % 4)
                .tags(List.of("http"))
                .meta(Map.of("version", "1"));
    }

    /** Runs a full garbage collection in the agent and returns the size of the live objects. */
    private double liveHeapBytes() throws InterruptedException {
        Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
        String pid = Long.toString(agent.member(0).pid());
        String histogram =
                ServerProcess.outputOf("jcmd, which is part of a JDK", jcmd.toString(), pid, "GC.class_histogram");
        // The last line has the totals.
        return Double.parseDouble(histogram.substring(histogram.lastIndexOf(' ') + 1));
    }
}
