package dev.rollcall.agent.bench.compare;

import java.util.List;
import java.util.concurrent.TimeUnit;

/** Resident memory of idle processes: a single voter, and a Rollcall agent in the client role. */
final class IdleMemoryBenchmark implements Benchmark {
    static final String NAME = "idle-memory";

    private static final double VOTER_MB = 110;
    private static final double CLIENT_MB = 90;
    private static final int IDLE_S = 15;

    @Override
    public void run(BenchmarkContext context) throws InterruptedException {
        Row voters = context.addRow("resident memory idle, voter", 1, Goal.absolute(Metric.MEMORY, VOTER_MB));
        voters.remarks.add(IDLE_S + " s after the start");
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
            context.log("%s, %-8s  voter %.0f MB", NAME, cluster.product(), cluster.residentMb());
        });
    }

    private static double clientMb(Cluster upstream) throws InterruptedException {
        int port = Ports.free(1).get(0);
        List<String> command = upstream.product()
                .command(List.of(
                        "--role=client",
                        "--join=" + upstream.endpoints().get(0),
                        "--listen-client-urls=" + Ports.url(port)));
        try (ServerProcess client =
                new ServerProcess(command, upstream.directory().resolve("client.log"))) {
            client.start();
            new Datacenter.Agent(client, port, 0, 0).await("/livez", "");
            TimeUnit.SECONDS.sleep(IDLE_S);
            client.requireAlive();
            return ProcFiles.residentMb(client.pid());
        }
    }
}
