package dev.rollcall.agent.bench.compare;

import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** A single voter with many keys: its memory after the puts, the time of a restart, and its memory after that. */
final class RestartBenchmark implements Benchmark {
    static final String NAME = "restart";

    private static final double MEMORY_RATIO = 1.2;
    private static final int CLIENTS = 1_000;
    private static final int CONNECTIONS = 100;
    private static final int SETTLE_S = 10;
    private static final int MAX_RESTARTS = 3;
    private static final double NANOS_PER_MS = 1e6;

    @Override
    public void run(BenchmarkContext context) throws InterruptedException {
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
                long startNanos = System.nanoTime();
                cluster.start();
                restartTimes.add(product, Metric.TIME_MS, (System.nanoTime() - startNanos) / NANOS_PER_MS);
            }
            TimeUnit.SECONDS.sleep(SETTLE_S);
            memoryAfterRestart.add(product, Metric.MEMORY, cluster.residentMb());
        });
        for (Row row : context.rows()) {
            row.figures()
                    .forEach(figure -> context.log(
                            "%s: %s %s",
                            row.what, figure.text(), figure.metric().unit()));
        }
    }
}
