package dev.rollcall.agent.bench.compare;

import dev.rollcall.agent.bench.load.ConnectionPool;
import dev.rollcall.agent.bench.load.Load;
import dev.rollcall.agent.bench.load.LoadOptions;
import dev.rollcall.agent.bench.load.LoadResult;
import dev.rollcall.agent.bench.load.ProgressBar;
import dev.rollcall.agent.bench.load.ProgressListener;
import dev.rollcall.agent.bench.load.UnaryLoad;
import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.tls.TlsCredentials;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What the benchmarks of a comparison share.
 *
 * @param directory for data and logs of the clusters
 * @param log for the result of each round
 */
record BenchmarkContext(
        CompareOptions options,
        Product rollcall,
        Product etcd,
        Path directory,
        @Nullable TlsCredentials tls,
        PrintWriter log) {
    /** A step of a benchmark on one cluster. */
    interface Step {
        void run(Cluster cluster) throws InterruptedException;
    }

    void log(String format, Object... values) {
        log.println(String.format(Locale.ROOT, format, values));
    }

    ProgressListener progress(String unit) {
        return ProgressBar.of(log, unit);
    }

    /** @param cpuUs processor time of the servers */
    record Round(LoadResult result, double cpuUs) {}

    /** Runs a load on new connections. */
    Round run(Cluster cluster, Load load, LoadOptions size, int connections) throws InterruptedException {
        try (ConnectionPool pool = cluster.pool(connections);
                Load.Prepared prepared = load.prepare(pool, size)) {
            double cpuUs = cluster.cpuUs();
            LoadResult result = prepared.run(progress("operations"));
            return new Round(result, cluster.cpuUs() - cpuUs);
        }
    }

    /** Puts each key once. */
    void putKeys(Cluster cluster, long keys, int clients, int connections) throws InterruptedException {
        LoadOptions size = CompareOptions.load(clients, keys, keys, 0);
        LoadResult result = run(cluster, UnaryLoad.allKeys(), size, connections).result();
        if (result.failed() > 0) {
            throw new CommandException(cluster.product().name() + " rejected puts: " + result.errors());
        }
    }

    /** Creates a cluster, which is not started yet. */
    Cluster cluster(Product product, int nodes) {
        return new Cluster(product, nodes, directory, tls);
    }

    /** Runs a step on a new cluster of each product, one after the other. The first product alternates with the turn. */
    void onNewClusters(int turn, int nodes, Step step) throws InterruptedException {
        for (Product product : inTurn(turn, rollcall, etcd)) {
            try (Cluster cluster = cluster(product, nodes)) {
                step.run(cluster);
            }
        }
    }

    /** Runs a step on both clusters, one after the other. The first cluster alternates with the turn. */
    static void onBoth(int turn, Cluster rollcall, Cluster etcd, Step step) throws InterruptedException {
        for (Cluster cluster : inTurn(turn, rollcall, etcd)) {
            step.run(cluster);
        }
    }

    private static <T> List<T> inTurn(int turn, T first, T second) {
        return turn % 2 == 0 ? List.of(first, second) : List.of(second, first);
    }
}
