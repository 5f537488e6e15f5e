package dev.rollcall.agent.bench.compare;

import dev.rollcall.agent.bench.load.ConnectionPool;
import dev.rollcall.agent.bench.load.LeaseExpiryLoad;
import dev.rollcall.agent.bench.load.Load;
import dev.rollcall.agent.bench.load.LoadOptions;
import dev.rollcall.agent.bench.load.LoadResult;
import dev.rollcall.agent.bench.load.UnaryLoad;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Leases that expire in the same second: the time until all have expired, and the latency of puts in that time. */
final class LeaseExpiryBenchmark implements Benchmark {
    static final String NAME = "lease-expiry";

    private static final int CONNECTIONS = 32;
    private static final int WARM_UP_CLIENTS = 100;
    /** One lease of the warm-up for so many that are measured. */
    private static final int WARM_UP_DIVISOR = 20;

    private static final int KEY_SPACE = 1_000;
    private static final int PUTS_PER_S = 200;
    private static final double NANOS_PER_MS = 1e6;

    private final BenchmarkContext context;
    private final int nodes;
    private final Samples samples = new Samples()
            .remark("p99 is that of " + PUTS_PER_S
                    + " puts a second, counted from when each was due, from the first lease's due time until"
                    + " all are gone");

    LeaseExpiryBenchmark(BenchmarkContext context, int nodes) {
        this.context = context;
        this.nodes = nodes;
    }

    @Override
    public void run() throws InterruptedException {
        LoadOptions options = CompareOptions.load(CONNECTIONS, context.options().leases, KEY_SPACE, 1)
                .withRate(PUTS_PER_S);
        context.onNewClusters(nodes, nodes, cluster -> {
            cluster.start();
            try (ConnectionPool connections = cluster.pool(CONNECTIONS)) {
                warmUp(connections, options);
                measure(cluster.product(), new LeaseExpiryLoad(connections, options).run(context.progress("leases")));
            }
        });
    }

    private void measure(Product product, LeaseExpiryLoad.Result result) {
        LoadResult puts = result.puts();
        samples.add(product, Metric.TIME_MS, result.expiryNanos() / NANOS_PER_MS);
        samples.add(product, Metric.P99, puts.percentileMs(99));
        if (puts.failed() > 0) {
            samples.error(product.name() + ", puts meanwhile: " + puts.errors());
        }
        context.log(
                "%d node(s), %s, %-8s  all expired after %,.0f ms, puts meanwhile %,d, p99 %.2f ms",
                nodes,
                NAME,
                product.name(),
                result.expiryNanos() / NANOS_PER_MS,
                puts.operations(),
                puts.percentileMs(99));
    }

    @Override
    public List<Row> rows(@Nullable String failure) {
        String what = String.format(
                Locale.ROOT, "%,d leases that expire together: all gone; puts meanwhile", context.options().leases);
        List<Goal> goals = List.of(Goal.atMost(Metric.TIME_MS, 0.5), Goal.atMost(Metric.P99, 0.5));
        return List.of(samples.row(nodes, what, goals, 1, failure));
    }

    private void warmUp(ConnectionPool connections, LoadOptions options) throws InterruptedException {
        LoadOptions puts = options.withClients(WARM_UP_CLIENTS)
                .withTotal(Math.max(1, context.options().warmUp))
                .withRate(0);
        try (Load.Prepared prepared = UnaryLoad.puts().prepare(connections, puts)) {
            var unused = prepared.run(context.progress("operations"));
        }
        LoadOptions few = options.withTotal(Math.max(1, options.total() / WARM_UP_DIVISOR));
        var unused = new LeaseExpiryLoad(connections, few).run(context.progress("leases"));
    }
}
