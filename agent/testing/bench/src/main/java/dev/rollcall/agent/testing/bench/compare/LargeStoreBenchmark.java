package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.testing.bench.load.KeyedRequests;
import dev.rollcall.agent.testing.bench.load.LoadOptions;
import dev.rollcall.agent.testing.bench.load.LoadResult;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Fills a cluster with distinct keys: whether it stalls meanwhile, its memory, and how soon a killed member is back. */
final class LargeStoreBenchmark implements Benchmark {
    static final String NAME = "large-store";

    private static final int CLIENTS = 300;
    private static final int CONNECTIONS = 30;
    private static final int KEY_BYTES = 48;
    private static final int VALUE_BYTES = 128;
    private static final int SETTLE_S = 10;

    @Override
    public void run(BenchmarkContext context) throws InterruptedException {
        int keys = context.options().storeKeys;
        String store = String.format(Locale.ROOT, "large store of %,d keys: ", keys);
        Row rate = context.addRow(store + "puts", 1, Goal.atLeast(Metric.THROUGHPUT, 1.8));
        Row elections = context.addRow(store + "elections", 1, Goal.absolute(Metric.COUNT, 0));
        Row read = context.addRow(store + "longest local read", 1, Goal.atMost(Metric.TIME_MS, 0.5));
        Row put = context.addRow(store + "slowest put", 1, Goal.atMost(Metric.TIME_MS, 1));
        Row memory = context.addRow(store + "resident memory", 1, Goal.atMost(Metric.MEMORY, 0.6));
        Row restart = context.addRow(store + "restart after kill -9", 1, Goal.atMost(Metric.TIME_MS, 0.8));
        LoadOptions size = new LoadOptions(CLIENTS, keys, KEY_BYTES, VALUE_BYTES, keys, 0, 0);
        context.onNewClusters(0, cluster -> {
            Product product = cluster.product();
            cluster.start();
            context.log("%s: putting %,d keys", product, keys);
            try (StallProbe probe = new StallProbe(cluster)) {
                LoadResult puts = context.run(cluster, KeyedRequests.allKeysScattered(), size, CONNECTIONS);
                if (puts.failed() > 0) {
                    rate.addError(product + ": " + puts.errors());
                }
                rate.add(product, Metric.THROUGHPUT, puts.throughput());
                put.add(product, Metric.TIME_MS, puts.maxMs());
                read.add(product, Metric.TIME_MS, probe.longestMs());
                elections.add(product, Metric.COUNT, (double) probe.elections());
            }
            TimeUnit.SECONDS.sleep(SETTLE_S);
            memory.add(product, Metric.MEMORY, cluster.residentMb());
            ServerProcess follower = cluster.member((cluster.leader() + 1) % cluster.size());
            follower.kill();
            follower.awaitExit();
            restart.add(product, Metric.TIME_MS, VoterBenchmarks.startMs(cluster));
        });
    }
}
