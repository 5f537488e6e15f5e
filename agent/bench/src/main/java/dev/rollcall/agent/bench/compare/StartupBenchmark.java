package dev.rollcall.agent.bench.compare;

/** Time from the start of a single voter's process, on an empty directory, to its first linearizable read. */
final class StartupBenchmark implements Benchmark {
    static final String NAME = "start";

    private static final double READY_MS = 1_200;
    private static final double NANOS_PER_MS = 1e6;

    @Override
    public void run(BenchmarkContext context) throws InterruptedException {
        Goal goal = Goal.absolute(Metric.TIME_MS, READY_MS);
        Row row = context.addRow("start of a voter alone to ready", context.options().trials, goal);
        for (int trial = 1; trial <= context.options().trials; trial++) {
            int number = trial;
            context.onNewClusters(trial, cluster -> {
                long startNanos = System.nanoTime();
                cluster.start();
                double ms = (System.nanoTime() - startNanos) / NANOS_PER_MS;
                row.add(cluster.product(), Metric.TIME_MS, ms);
                context.log("trial %d, %s, %-8s  ready after %,.0f ms", number, NAME, cluster.product(), ms);
            });
        }
    }
}
