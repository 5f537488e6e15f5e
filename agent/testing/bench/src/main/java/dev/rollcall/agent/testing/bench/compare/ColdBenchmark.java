package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.testing.bench.load.KeyedRequests;
import dev.rollcall.agent.testing.bench.load.LoadOptions;
import java.util.List;
import java.util.Locale;

/** The first puts of a new cluster, and the next ones. The JIT compiler is still at work during both. */
final class ColdBenchmark implements Benchmark {
    static final String NAME = "cold";
    private static final int CLIENTS = 8;
    private static final int PUTS = 4_000;

    @Override
    public void run(BenchmarkContext context) throws InterruptedException {
        long puts = Math.max(CLIENTS, Math.round(PUTS * context.options().scale));
        String size = String.format(Locale.ROOT, "%,d puts, %d clients", puts, CLIENTS);
        Row first = context.addLoadRow("cold: the first " + size, List.of(Goal.atMost(Metric.CPU, 2.5)));
        Row next = context.addLoadRow("cold: the next " + size, List.of(Goal.atMost(Metric.CPU, 1.2)));
        for (int round = 1; round <= context.options().rounds; round++) {
            int number = round;
            context.onNewClusters(round, cluster -> {
                cluster.start();
                long seed = 2L * number;
                for (Row row : List.of(first, next)) {
                    LoadOptions options = CompareOptions.load(CLIENTS, puts, context.options().keySpace, seed++);
                    var measured = context.run(cluster, KeyedRequests.puts(), options, CLIENTS);
                    LoadBenchmark.record(context, NAME, row, number, cluster, measured);
                }
            });
        }
    }
}
