package dev.rollcall.agent.bench.compare;

import dev.rollcall.agent.bench.load.LoadOptions;
import dev.rollcall.agent.bench.load.UnaryLoad;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The first puts of a new cluster, and the next ones. The JIT compiler is still at work during both. */
final class ColdBenchmark implements Benchmark {
    static final String NAME = "cold";
    private static final int CLIENTS = 8;
    private static final int PUTS = 4_000;

    private final BenchmarkContext context;
    private final int nodes;
    private final long puts;
    private final Samples first = new Samples();
    private final Samples next = new Samples();

    ColdBenchmark(BenchmarkContext context, int nodes) {
        this.context = context;
        this.nodes = nodes;
        this.puts = Math.max(CLIENTS, Math.round(PUTS * context.options().scale));
    }

    @Override
    public void run() throws InterruptedException {
        for (int round = 1; round <= context.options().rounds; round++) {
            int number = round;
            context.onNewClusters(round, nodes, cluster -> {
                cluster.start();
                measure(cluster, first, number, 2L * number);
                measure(cluster, next, number, 2L * number + 1);
            });
        }
    }

    private void measure(Cluster cluster, Samples to, int round, long seed) throws InterruptedException {
        LoadOptions options = CompareOptions.load(CLIENTS, puts, context.options().keySpace, seed);
        BenchmarkContext.Round measured = context.run(cluster, UnaryLoad.puts(), options, CLIENTS);
        LoadBenchmark.record(context, NAME, to, round, cluster, measured);
    }

    @Override
    public List<Row> rows(@Nullable String failure) {
        return List.of(row(first, "first", 2.5, failure), row(next, "next", 1.2, failure));
    }

    private Row row(Samples samples, String which, double cpuGoal, @Nullable String failure) {
        String what = String.format(Locale.ROOT, "cold: the %s %,d puts, %d clients", which, puts, CLIENTS);
        return samples.loadRow(
                nodes, what, List.of(Goal.atMost(Metric.CPU, cpuGoal)), context.options().rounds, failure);
    }
}
