package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.testing.bench.load.KeepAliveLoad;
import dev.rollcall.agent.testing.bench.load.KeyedRequests;
import dev.rollcall.agent.testing.bench.load.Load;
import dev.rollcall.agent.testing.bench.load.LoadOptions;
import dev.rollcall.agent.testing.bench.load.WatchLoad;
import java.util.List;

/**
 * A load of the comparison.
 *
 * @param name on the command line
 * @param what in the table
 * @param clients or watchers
 * @param connections that they share
 * @param total operations of a round
 */
record LoadCase(String name, String what, Load load, int clients, int connections, long total, List<Goal> goals) {
    private static final List<Goal> READ_GOALS = goals(1.4, 0.5, 0.8);
    private static final List<Goal> PUT_GOALS = goals(1.3, 0.6, 0.8);

    static final List<LoadCase> ALL = List.of(
            puts("put-1", "put, 1 client", 1, 10_000, goals(1, 1, 1)),
            puts("put-16", "put, 16 clients", 16, 40_000, PUT_GOALS),
            puts("put-100", "put, 100 clients", 100, 50_000, PUT_GOALS),
            puts("put-1000", "put, 1,000 clients", 1_000, 100_000, goals(1.6, 0.45, 0.7)),
            of100("range-s", "range, serializable, 100 clients", KeyedRequests.ranges(true), 100_000, READ_GOALS),
            of100("range-l", "range, linearizable, 100 clients", KeyedRequests.ranges(false), 100_000, READ_GOALS),
            of100("txn", "txn of 2 puts, 100 clients", KeyedRequests.txns(2), 30_000, List.of()),
            of100(
                    "mixed",
                    "75 % linearizable range, 25 % put, 100 clients",
                    KeyedRequests.mixed(75, false),
                    60_000,
                    List.of()),
            of100(
                    "lease-keepalive",
                    "lease keepalive, 100 clients, streams that stay open",
                    new KeepAliveLoad(),
                    100_000,
                    READ_GOALS),
            new LoadCase(
                    "watch",
                    "watch: 1 writer, 1,000 watchers of one key (events)",
                    new WatchLoad(),
                    1_000,
                    100,
                    1_000,
                    goals(2, 0.5, 0.5)));

    private static LoadCase puts(String name, String what, int clients, long total, List<Goal> goals) {
        return new LoadCase(name, what, KeyedRequests.puts(), clients, Math.min(100, clients), total, goals);
    }

    private static LoadCase of100(String name, String what, Load load, long total, List<Goal> goals) {
        return new LoadCase(name, what, load, 100, 100, total, goals);
    }

    private static List<Goal> goals(double throughput, double cpu, double p99) {
        return List.of(
                Goal.atLeast(Metric.THROUGHPUT, throughput),
                Goal.atMost(Metric.CPU, cpu),
                Goal.atMost(Metric.P99, p99));
    }

    /** Whether the total counts puts, each of which is an operation of every watcher. */
    boolean isWatch() {
        return load instanceof WatchLoad;
    }

    /** The size of a round. Both products get the same keys in a round. */
    LoadOptions options(double scale, long keySpace, int round) {
        long operations = Math.max(isWatch() ? 1 : clients, Math.round(total * scale));
        return CompareOptions.load(clients, operations, keySpace, round);
    }
}
