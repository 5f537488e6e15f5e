package dev.rollcall.agent.bench.compare;

import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A single voter with many keys: its memory after the puts, the time of a restart, and its memory after that. */
final class RestartBenchmark implements Benchmark {
    static final String NAME = "restart";

    private static final double MEMORY_RATIO = 1.2;
    private static final int CLIENTS = 1_000;
    private static final int CONNECTIONS = 100;
    private static final int SETTLE_S = 10;
    private static final int MAX_RESTARTS = 3;
    private static final double NANOS_PER_MS = 1e6;

    private final BenchmarkContext context;
    private final int restarts;
    private final Samples restartTimes = new Samples();
    private final Samples memoryAfterPuts = new Samples();
    private final Samples memoryAfterRestart = new Samples();

    RestartBenchmark(BenchmarkContext context) {
        this.context = context;
        this.restarts = Math.min(MAX_RESTARTS, context.options().trials);
    }

    @Override
    public void run() throws InterruptedException {
        context.onNewClusters(0, 1, cluster -> {
            Product product = cluster.product();
            cluster.start();
            context.log("%s: putting %,d keys", product.name(), context.options().keys);
            context.putKeys(cluster, context.options().keys, CLIENTS, CONNECTIONS);
            TimeUnit.SECONDS.sleep(SETTLE_S);
            memoryAfterPuts.add(product, Metric.MEMORY, cluster.residentMb());
            for (int trial = 1; trial <= restarts; trial++) {
                cluster.member(0).terminate();
                long startNanos = System.nanoTime();
                cluster.start();
                restartTimes.add(product, Metric.TIME_MS, (System.nanoTime() - startNanos) / NANOS_PER_MS);
            }
            TimeUnit.SECONDS.sleep(SETTLE_S);
            memoryAfterRestart.add(product, Metric.MEMORY, cluster.residentMb());
        });
        for (Row row : rows(null)) {
            row.figures()
                    .forEach(figure -> context.log(
                            "%s: %s %s",
                            row.what(), figure.text(), figure.metric().unit()));
        }
    }

    @Override
    public List<Row> rows(@Nullable String failure) {
        String keys = String.format(Locale.ROOT, "%,d keys", context.options().keys);
        List<Goal> goals = List.of(Goal.atMost(Metric.MEMORY, MEMORY_RATIO));
        return List.of(
                restartTimes.row(1, "restart with " + keys + " to ready", List.of(), restarts, failure),
                memoryAfterPuts.row(1, "resident memory after putting " + keys, goals, 1, failure),
                memoryAfterRestart.row(1, "resident memory after a restart with " + keys, goals, 1, failure));
    }
}
