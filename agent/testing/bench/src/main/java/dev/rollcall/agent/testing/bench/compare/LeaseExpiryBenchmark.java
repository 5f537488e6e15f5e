package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.testing.bench.load.ConnectionPool;
import dev.rollcall.agent.testing.bench.load.KeyedRequests;
import dev.rollcall.agent.testing.bench.load.LeaseExpiryLoad;
import dev.rollcall.agent.testing.bench.load.LoadOptions;
import dev.rollcall.agent.testing.bench.load.LoadResult;
import java.util.Locale;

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

    @Override
    public void run(BenchmarkContext context) throws InterruptedException {
        String what = String.format(
                Locale.ROOT, "%,d leases that expire together: all gone; puts meanwhile", context.options().leases);
        Row row = context.addRow(what, 1, Goal.atMost(Metric.TIME_MS, 0.5), Goal.atMost(Metric.P99, 0.5));
        row.addRemark("p99 is that of " + PUTS_PER_S + " puts a second, counted from when each was due,"
                + " from the first lease's due time until all are gone");
        LoadOptions options = CompareOptions.load(CONNECTIONS, context.options().leases, KEY_SPACE, 1)
                .withRate(PUTS_PER_S);
        context.onNewClusters(context.nodes(), cluster -> {
            cluster.start();
            try (ConnectionPool connections = cluster.pool(CONNECTIONS)) {
                warmUp(context, connections, options);
                var result = new LeaseExpiryLoad(connections, options).run(context.progress("leases"));
                record(context, row, cluster.product(), result);
            }
        });
    }

    private static void record(BenchmarkContext context, Row row, Product product, LeaseExpiryLoad.Result result) {
        LoadResult puts = result.puts();
        double expiryMs = result.expiryNanos() / NANOS_PER_MS;
        row.add(product, Metric.TIME_MS, expiryMs);
        row.add(product, Metric.P99, puts.percentileMs(99));
        if (puts.failed() > 0) {
            row.addError(product + ", puts meanwhile: " + puts.errors());
        }
        context.log(
                "%d node(s), %s, %-8s  all expired after %,.0f ms, puts meanwhile %,d, p99 %.2f ms",
                context.nodes(), NAME, product, expiryMs, puts.operations(), puts.percentileMs(99));
    }

    private static void warmUp(BenchmarkContext context, ConnectionPool connections, LoadOptions options)
            throws InterruptedException {
        LoadOptions puts = options.withClients(WARM_UP_CLIENTS)
                .withTotal(Math.max(1, context.options().warmUp))
                .withRate(0);
        KeyedRequests.puts().run(connections, puts, context.progress("operations"));
        LoadOptions few = options.withTotal(Math.max(1, options.total() / WARM_UP_DIVISOR));
        var unused = new LeaseExpiryLoad(connections, few).run(context.progress("leases"));
    }
}
