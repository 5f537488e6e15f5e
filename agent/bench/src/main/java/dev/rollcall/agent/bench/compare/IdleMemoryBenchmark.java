package dev.rollcall.agent.bench.compare;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Resident memory of idle processes: a single voter, and a Rollcall agent in the client role. */
final class IdleMemoryBenchmark implements Benchmark {
    static final String NAME = "idle-memory";

    private static final double VOTER_MB = 110;
    private static final double CLIENT_MB = 90;
    private static final int IDLE_S = 15;

    private final BenchmarkContext context;
    private final Samples voters = new Samples().remark(IDLE_S + " s after the start");
    private final Samples clients = new Samples();
    private boolean clientMeasured;

    IdleMemoryBenchmark(BenchmarkContext context) {
        this.context = context;
    }

    @Override
    public void run() throws InterruptedException {
        context.onNewClusters(0, 1, cluster -> {
            cluster.start();
            if (cluster.product().isRollcall()) {
                measureClient(cluster);
            } else {
                TimeUnit.SECONDS.sleep(IDLE_S);
            }
            voters.add(cluster.product(), Metric.MEMORY, cluster.residentMb());
            context.log("%s, %-8s  voter %.0f MB", NAME, cluster.product().name(), cluster.residentMb());
        });
    }

    @Override
    public List<Row> rows(@Nullable String failure) {
        return List.of(
                voters.row(
                        1, "resident memory idle, voter", List.of(Goal.absolute(Metric.MEMORY, VOTER_MB)), 1, failure),
                // etcd has no such role, so that its samples are always missing.
                clients.row(
                        1,
                        "resident memory idle, client role",
                        List.of(Goal.absolute(Metric.MEMORY, CLIENT_MB)),
                        1,
                        clientMeasured ? null : failure));
    }

    private void measureClient(Cluster upstream) throws InterruptedException {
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
            clients.add(upstream.product(), Metric.MEMORY, ProcFiles.residentMb(client.pid()));
            clientMeasured = true;
        }
    }
}
