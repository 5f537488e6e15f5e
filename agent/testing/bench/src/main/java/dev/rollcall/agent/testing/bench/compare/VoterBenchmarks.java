package dev.rollcall.agent.testing.bench.compare;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** The start time and the memory of a single voter. */
final class VoterBenchmarks {
    private static final double READY_MS = 1_200;
    private static final double VOTER_MB = 110;
    private static final double CLIENT_MB = 90;
    private static final int IDLE_S = 15;
    private static final double MEMORY_RATIO = 1.2;
    private static final int CLIENTS = 1_000;
    private static final int CONNECTIONS = 100;
    private static final int SETTLE_S = 10;
    private static final int MAX_RESTARTS = 3;

    private VoterBenchmarks() {}

    /** Time from the start of a single voter's process, on an empty directory, to its first linearizable read. */
    static void start(BenchmarkContext context) throws InterruptedException {
        Goal goal = Goal.absolute(Metric.TIME_MS, READY_MS);
        Row row = context.addRow("start of a voter alone to ready", context.options().trials, goal);
        for (int trial = 1; trial <= context.options().trials; trial++) {
            int number = trial;
            context.onNewClusters(trial, cluster -> {
                double ms = startMs(cluster);
                row.add(cluster.product(), Metric.TIME_MS, ms);
                context.log("trial %d, start, %-8s  ready after %,.0f ms", number, cluster.product(), ms);
            });
        }
    }

    /** Resident memory of idle processes: a single voter, and a Rollcall agent in the client role. */
    static void idleMemory(BenchmarkContext context) throws InterruptedException {
        Row voters = context.addRow("resident memory idle, voter", 1, Goal.absolute(Metric.MEMORY, VOTER_MB));
        voters.addRemark(IDLE_S + " s after the start");
        Row clients = context.addRow("resident memory idle, client role", 1, Goal.absolute(Metric.MEMORY, CLIENT_MB));
        context.onNewClusters(0, cluster -> {
            cluster.start();
            if (cluster.product().isRollcall()) {
                clients.add(context.rollcall(), Metric.MEMORY, clientMb(cluster));
                // etcd has no such role, so the row is complete without its figure.
                clients.add(context.etcd(), Metric.MEMORY, Double.NaN);
            } else {
                TimeUnit.SECONDS.sleep(IDLE_S);
            }
            voters.add(cluster.product(), Metric.MEMORY, cluster.residentMb());
            context.log("idle-memory, %-8s  voter %.0f MB", cluster.product(), cluster.residentMb());
        });
    }

    private static double clientMb(Cluster upstream) throws InterruptedException {
        int port = Ports.free(1).get(0);
        String join = "--join=" + upstream.endpoints().get(0);
        List<String> flags = List.of("--role=client", join, "--listen-client-urls=" + Ports.url(port));
        Path log = upstream.directory().resolve("client.log");
        try (ServerProcess client = new ServerProcess(upstream.product().command(flags), log)) {
            client.start();
            new Datacenter.Agent(client, port, 0, 0).await("/livez", "");
            TimeUnit.SECONDS.sleep(IDLE_S);
            client.requireAlive();
            return ProcFiles.residentMb(client.pid());
        }
    }

    /** A single voter with many keys: its memory after the puts, the time of a restart, and its memory after that. */
    static void restart(BenchmarkContext context) throws InterruptedException {
        int restarts = Math.min(MAX_RESTARTS, context.options().trials);
        String keys = String.format(Locale.ROOT, "%,d keys", context.options().keys);
        Goal goal = Goal.atMost(Metric.MEMORY, MEMORY_RATIO);
        Row restartTimes = context.addRow("restart with " + keys + " to ready", restarts);
        Row memoryAfterPuts = context.addRow("resident memory after putting " + keys, 1, goal);
        Row memoryAfterRestart = context.addRow("resident memory after a restart with " + keys, 1, goal);
        context.onNewClusters(0, cluster -> {
            Product product = cluster.product();
            cluster.start();
            context.log("%s: putting %,d keys", product, context.options().keys);
            context.putKeys(cluster, context.options().keys, CLIENTS, CONNECTIONS);
            TimeUnit.SECONDS.sleep(SETTLE_S);
            memoryAfterPuts.add(product, Metric.MEMORY, cluster.residentMb());
            for (int trial = 1; trial <= restarts; trial++) {
                cluster.member(0).terminate();
                restartTimes.add(product, Metric.TIME_MS, startMs(cluster));
            }
            TimeUnit.SECONDS.sleep(SETTLE_S);
            memoryAfterRestart.add(product, Metric.MEMORY, cluster.residentMb());
        });
        for (Row row : context.rows()) {
            for (Figure figure : row.figures()) {
                context.log("%s: %s %s", row.what, figure.text(), figure.metric().unit);
            }
        }
    }

    static double startMs(Cluster cluster) throws InterruptedException {
        long beginNanos = System.nanoTime();
        cluster.start();
        return (System.nanoTime() - beginNanos) / 1e6;
    }
}
