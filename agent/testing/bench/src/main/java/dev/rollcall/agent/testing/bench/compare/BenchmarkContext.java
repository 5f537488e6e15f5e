package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.testing.bench.load.ConnectionPool;
import dev.rollcall.agent.testing.bench.load.KeyedRequests;
import dev.rollcall.agent.testing.bench.load.Load;
import dev.rollcall.agent.testing.bench.load.LoadOptions;
import dev.rollcall.agent.testing.bench.load.LoadResult;
import dev.rollcall.agent.testing.bench.load.ProgressBar;
import dev.rollcall.agent.testing.bench.load.ProgressListener;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The products and settings that a benchmark uses, and the rows that it has measured.
 *
 * @param directory for data and logs of the clusters
 * @param log for the result of each round
 * @param nodes members of each cluster
 */
record BenchmarkContext(
        CompareOptions options,
        Product rollcall,
        Product etcd,
        Path directory,
        @Nullable TlsCredentials tls,
        PrintWriter log,
        int nodes,
        List<Row> rows) {
    /** A step of a benchmark on one cluster, or on both. */
    interface Step<T> {
        void run(T on) throws InterruptedException;
    }

    /** Something of each product. */
    record Both<T>(T rollcall, T etcd) {
        /** Runs a step on one after the other. The first one alternates with the turn. */
        void inTurn(int turn, Step<T> step) throws InterruptedException {
            step.run(turn % 2 == 0 ? rollcall : etcd);
            step.run(turn % 2 == 0 ? etcd : rollcall);
        }
    }

    Row addRow(String what, int rounds, Goal... goals) {
        Row row = new Row(nodes, what, false, rounds, List.of(goals));
        rows.add(row);
        return row;
    }

    /** As {@link #addRow}, for the table of loads. */
    Row addLoadRow(String what, List<Goal> goals) {
        Row row = new Row(nodes, what, true, options.rounds, goals);
        rows.add(row);
        return row;
    }

    void log(String format, Object... values) {
        log.println(String.format(Locale.ROOT, format, values));
    }

    ProgressListener progress(String unit) {
        return ProgressBar.of(log, unit);
    }

    /** Runs a load on new connections. */
    LoadResult run(Cluster cluster, Load load, LoadOptions size, int connections) throws InterruptedException {
        try (ConnectionPool pool = cluster.pool(connections)) {
            return load.run(pool, size, progress("operations"));
        }
    }

    /** Puts each key once. */
    void putKeys(Cluster cluster, long keys, int clients, int connections) throws InterruptedException {
        LoadOptions size = CompareOptions.load(clients, keys, keys, 0);
        LoadResult result = run(cluster, KeyedRequests.allKeys(), size, connections);
        if (result.failed() > 0) {
            throw new CommandException(cluster.product().name() + " rejected puts: " + result.errors());
        }
    }

    /** Runs a step on a new cluster of each product, one after the other. The first product alternates with the turn. */
    void onNewClusters(int turn, Step<Cluster> step) throws InterruptedException {
        new Both<>(rollcall, etcd).inTurn(turn, product -> {
            try (Cluster cluster = new Cluster(product, nodes, directory, tls)) {
                step.run(cluster);
            }
        });
    }

    /** Runs a step while a cluster of each product is running. */
    void withBothClusters(Step<Both<Cluster>> step) throws InterruptedException {
        try (Cluster ours = new Cluster(rollcall, nodes, directory, tls);
                Cluster theirs = new Cluster(etcd, nodes, directory, tls)) {
            ours.start();
            theirs.start();
            step.run(new Both<>(ours, theirs));
        }
    }
}
