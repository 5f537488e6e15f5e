package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.testing.bench.load.LoadOptions;
import dev.rollcall.agent.testing.bench.load.LoadResult;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * All selected loads on both products in turn. Both clusters run all the time, as a restarted one would first elect a leader. A load
 * that fails is not repeated; members that have ended are restarted for the other loads.
 */
final class LoadBenchmark {
    private static final int PUT_CLIENTS = 256;
    private static final int PUT_CONNECTIONS = 32;
    private static final int MAX_PUT_ATTEMPTS = 4;
    private static final int WARM_UP_CLIENTS = 100;
    private static final int WARM_UP_ROUNDS = 2;
    /** Seed of the warm-up, which the rounds do not use. */
    private static final int WARM_UP_SEED = 1_000;

    private final BenchmarkContext context;
    private final Map<LoadCase, Row> rows = new LinkedHashMap<>();

    LoadBenchmark(BenchmarkContext context) {
        this.context = context;
        LoadCase.ALL.stream()
                .filter(load -> context.options().isMeasured(load.name(), context.nodes()))
                .forEach(load -> rows.put(load, context.addLoadRow(load.what(), load.goals())));
    }

    void run() throws InterruptedException {
        context.withBothClusters(both -> {
            both.inTurn(0, this::warmUp);
            for (int round = 1; round <= context.options().rounds; round++) {
                int number = round;
                int turn = round;
                for (Map.Entry<LoadCase, Row> load : rows.entrySet()) {
                    both.inTurn(turn++, cluster -> measure(load.getKey(), load.getValue(), number, cluster));
                }
            }
        });
    }

    private void measure(LoadCase load, Row to, int round, Cluster cluster) throws InterruptedException {
        if (to.failure() == null) {
            LoadOptions size = load.options(context.options().scale, context.options().keySpace, round);
            String failure = attempt(load.name(), cluster, on -> {
                LoadResult result = context.run(on, load.load(), size, load.connections());
                record(context, load.name(), to, round, on, result);
            });
            if (failure != null) {
                to.fail(failure);
            }
        }
    }

    /** Runs a part of the benchmark. If it fails, restarts members that have ended, and returns the reason. */
    private @Nullable String attempt(String what, Cluster cluster, BenchmarkContext.Step<Cluster> attempt)
            throws InterruptedException {
        try {
            attempt.run(cluster);
            return null;
        } catch (RuntimeException e) {
            Comparison.awaitSignal();
            String ended = cluster.endedMembers();
            String failure = cluster.product() + ": " + (ended.isEmpty() ? Comparison.reason(e) : ended);
            context.log("%d node(s), %s failed, %s", context.nodes(), what, failure);
            cluster.start();
            return failure;
        }
    }

    /** Puts all keys, then runs a share of each load, then each load as it will be measured: the JIT compiler adapts to the load. */
    private void warmUp(Cluster cluster) throws InterruptedException {
        Product product = cluster.product();
        long keys = context.options().keySpace;
        context.log("%s, %d node(s): putting %,d keys", product, context.nodes(), keys);
        putKeys(cluster, keys);
        long rest = Math.max(0, context.options().warmUp - keys);
        long share = (rest + rows.size() - 1) / rows.size();
        context.log("%s, %d node(s): %,d operations to warm up", product, context.nodes(), rest);
        for (LoadCase load : rows.keySet()) {
            int clients = Math.max(load.clients(), WARM_UP_CLIENTS);
            long total = Math.max(1, load.isWatch() ? (share + clients - 1) / clients : share);
            LoadOptions options = load.options(1, keys, WARM_UP_SEED);
            warmUp(load, options.withClients(clients).withTotal(total), WARM_UP_CLIENTS, cluster);
        }
        for (int round = 1; round <= WARM_UP_ROUNDS; round++) {
            for (LoadCase load : rows.keySet()) {
                LoadOptions options = load.options(context.options().scale, keys, WARM_UP_SEED + round);
                warmUp(load, options, load.connections(), cluster);
            }
        }
    }

    /** A load that fails here may still succeed when it is measured. */
    private void warmUp(LoadCase load, LoadOptions options, int connections, Cluster cluster)
            throws InterruptedException {
        var unused =
                attempt(load.name() + " to warm up", cluster, on -> context.run(on, load.load(), options, connections));
    }

    private void putKeys(Cluster cluster, long keys) throws InterruptedException {
        String failure = "";
        // A member that has just started may lag behind the others and reject requests.
        for (int i = 0; i < MAX_PUT_ATTEMPTS && failure != null; i++) {
            failure = attempt("putting keys", cluster, on -> context.putKeys(on, keys, PUT_CLIENTS, PUT_CONNECTIONS));
        }
        if (failure != null) {
            throw new CommandException(failure);
        }
    }

    /** Adds the figures of a round to a row, and logs them. */
    static void record(BenchmarkContext context, String name, Row to, int number, Cluster cluster, LoadResult result) {
        if (result.operations() == 0) {
            throw new CommandException("round " + number + ", no operation succeeded: " + result.errors());
        }
        Product product = cluster.product();
        double rate = result.throughput();
        double p50 = result.percentileMs(50);
        double p99 = result.percentileMs(99);
        double p999 = result.percentileMs(99.9);
        double cpuUs = result.serverCpuUs() / result.operations();
        to.add(product, Metric.THROUGHPUT, rate);
        to.add(product, Metric.P50, p50);
        to.add(product, Metric.P99, p99);
        to.add(product, Metric.P999, p999);
        to.add(product, Metric.CPU, cpuUs);
        to.add(product, Metric.MEMORY, cluster.residentMb());
        String errors = result.failed() == 0 ? "" : ", " + result.failed() + " errors: " + result.errors();
        if (!errors.isEmpty()) {
            to.addError(product + ", round " + number + errors);
        }
        context.log(
                "round %d, %d node(s), %s, %-8s  %,9.0f/s  p50 %.2f  p99 %.2f  p99.9 %.2f ms  CPU %.1f us"
                        + "  (client %.1f us)%s",
                number, cluster.size(), name, product, rate, p50, p99, p999, cpuUs, result.clientCpuUs(), errors);
    }
}
