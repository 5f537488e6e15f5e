package dev.rollcall.agent.bench.compare;

import dev.rollcall.agent.bench.compare.BenchmarkContext.Round;
import dev.rollcall.agent.bench.load.LoadOptions;
import dev.rollcall.agent.bench.load.LoadResult;
import dev.rollcall.agent.cli.CommandException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * All selected loads on both products in turn. Both clusters run all the time, as a restarted one would first elect a leader. A load
 * that fails is not repeated; members that have ended are restarted for the other loads.
 */
final class LoadBenchmark implements Benchmark {
    private static final int PUT_CLIENTS = 256;
    private static final int PUT_CONNECTIONS = 32;
    private static final int MAX_PUT_ATTEMPTS = 4;
    private static final int WARM_UP_CLIENTS = 100;
    private static final int WARM_UP_ROUNDS = 2;
    /** Seed of the warm-up, which the rounds do not use. */
    private static final int WARM_UP_SEED = 1_000;

    private final BenchmarkContext context;
    private final int nodes;
    private final Map<LoadCase, Samples> samples = new LinkedHashMap<>();
    private final Map<LoadCase, String> failures = new LinkedHashMap<>();

    LoadBenchmark(BenchmarkContext context, int nodes) {
        this.context = context;
        this.nodes = nodes;
        LoadCase.ALL.stream()
                .filter(load -> context.options().isMeasured(load.name(), nodes))
                .forEach(load -> samples.put(load, new Samples()));
    }

    @Override
    public void run() throws InterruptedException {
        try (Cluster rollcall = context.cluster(context.rollcall(), nodes);
                Cluster etcd = context.cluster(context.etcd(), nodes)) {
            rollcall.start();
            etcd.start();
            BenchmarkContext.onBoth(0, rollcall, etcd, this::warmUp);
            for (int round = 1; round <= context.options().rounds; round++) {
                int number = round;
                int turn = round;
                for (Map.Entry<LoadCase, Samples> load : samples.entrySet()) {
                    BenchmarkContext.onBoth(
                            turn++,
                            rollcall,
                            etcd,
                            cluster -> measure(load.getKey(), load.getValue(), number, cluster));
                }
            }
        }
    }

    @Override
    public List<Row> rows(@Nullable String failure) {
        List<Row> rows = new ArrayList<>();
        samples.forEach((load, measured) -> rows.add(measured.loadRow(
                nodes, load.what(), load.goals(), context.options().rounds, failures.getOrDefault(load, failure))));
        return rows;
    }

    private void measure(LoadCase load, Samples to, int round, Cluster cluster) throws InterruptedException {
        if (!failures.containsKey(load)) {
            String failure = attempt(load.name(), cluster, on -> record(load, to, round, on));
            if (failure != null) {
                failures.put(load, failure);
            }
        }
    }

    /** Runs a part of the benchmark. If it fails, restarts members that have ended, and returns the reason. */
    private @Nullable String attempt(String what, Cluster cluster, BenchmarkContext.Step attempt)
            throws InterruptedException {
        try {
            attempt.run(cluster);
            return null;
        } catch (RuntimeException e) {
            Comparison.awaitSignal();
            String ended = cluster.endedMembers();
            String failure = cluster.product().name() + ": " + (ended.isEmpty() ? Comparison.reason(e) : ended);
            context.log("%d node(s), %s failed, %s", nodes, what, failure);
            cluster.restartEnded();
            return failure;
        }
    }

    /** Puts all keys, then runs a share of each load, then each load as it will be measured: the JIT compiler adapts to the load. */
    private void warmUp(Cluster cluster) throws InterruptedException {
        String product = cluster.product().name();
        long keys = context.options().keySpace;
        context.log("%s, %d node(s): putting %,d keys", product, nodes, keys);
        putKeys(cluster, keys);
        long rest = Math.max(0, context.options().warmUp - keys);
        long share = (rest + samples.size() - 1) / samples.size();
        context.log("%s, %d node(s): %,d operations to warm up", product, nodes, rest);
        for (LoadCase load : samples.keySet()) {
            int clients = Math.max(load.clients(), WARM_UP_CLIENTS);
            long total = Math.max(1, load.isWatch() ? (share + clients - 1) / clients : share);
            warmUp(
                    load,
                    load.options(1, keys, WARM_UP_SEED).withClients(clients).withTotal(total),
                    WARM_UP_CLIENTS,
                    cluster);
        }
        for (int round = 1; round <= WARM_UP_ROUNDS; round++) {
            for (LoadCase load : samples.keySet()) {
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

    private void record(LoadCase load, Samples to, int number, Cluster cluster) throws InterruptedException {
        LoadOptions options = load.options(context.options().scale, context.options().keySpace, number);
        Round round = context.run(cluster, load.load(), options, load.connections());
        record(context, load.name(), to, number, cluster, round);
    }

    /** Adds the figures of a round to a row, and logs them. */
    static void record(BenchmarkContext context, String name, Samples to, int number, Cluster cluster, Round round) {
        LoadResult result = round.result();
        if (result.operations() == 0) {
            throw new CommandException("round " + number + ", no operation succeeded: " + result.errors());
        }
        Product product = cluster.product();
        double cpuUs = round.cpuUs() / result.operations();
        to.add(product, Metric.THROUGHPUT, result.throughput());
        to.add(product, Metric.P50, result.percentileMs(50));
        to.add(product, Metric.P99, result.percentileMs(99));
        to.add(product, Metric.P999, result.percentileMs(99.9));
        to.add(product, Metric.CPU, cpuUs);
        to.add(product, Metric.MEMORY, cluster.residentMb());
        String errors = result.failed() == 0 ? "" : ", " + result.failed() + " errors: " + result.errors();
        if (!errors.isEmpty()) {
            to.error(product.name() + ", round " + number + errors);
        }
        context.log(
                "round %d, %d node(s), %s, %-8s  %,9.0f/s  p50 %.2f  p99 %.2f  p99.9 %.2f ms  CPU %.1f us"
                        + "  (client %.1f us)%s",
                number,
                cluster.size(),
                name,
                product.name(),
                result.throughput(),
                result.percentileMs(50),
                result.percentileMs(99),
                result.percentileMs(99.9),
                cpuUs,
                result.clientCpuUs(),
                errors);
    }
}
