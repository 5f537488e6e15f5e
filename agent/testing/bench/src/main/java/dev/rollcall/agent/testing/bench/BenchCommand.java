package dev.rollcall.agent.testing.bench;

import dev.rollcall.agent.cli.ExternalCommand;
import dev.rollcall.agent.testing.bench.compare.AgentsBenchmark;
import dev.rollcall.agent.testing.bench.compare.CatalogBenchmark;
import dev.rollcall.agent.testing.bench.compare.CompareCommand;
import dev.rollcall.agent.testing.bench.compare.DiscoveryCommand;
import dev.rollcall.agent.testing.bench.compare.DnsBenchmark;
import dev.rollcall.agent.testing.bench.compare.EnvoyCommand;
import dev.rollcall.agent.testing.bench.compare.EtcdToolBenchmark;
import dev.rollcall.agent.testing.bench.compare.NacosBenchmark;
import dev.rollcall.agent.testing.bench.compare.PermissionBenchmark;
import dev.rollcall.agent.testing.bench.compare.RealAgentsBenchmark;
import dev.rollcall.agent.testing.bench.compare.RegistryBenchmark;
import dev.rollcall.agent.testing.bench.compare.SidecarBenchmark;
import dev.rollcall.agent.testing.bench.compare.SitesBenchmark;
import dev.rollcall.agent.testing.bench.compare.SpringBenchmark;
import dev.rollcall.agent.testing.bench.load.ConnectionPool;
import dev.rollcall.agent.testing.bench.load.KeepAliveLoad;
import dev.rollcall.agent.testing.bench.load.KeyedRequests;
import dev.rollcall.agent.testing.bench.load.LoadOptions;
import dev.rollcall.agent.testing.bench.load.LoadResult;
import dev.rollcall.agent.testing.bench.load.WatchLoad;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code rollcall bench} command, with one subcommand for each benchmark. */
@Command(
        name = "bench",
        description =
                "Loads a server of the etcd v3 API and measures it. Its keys, b0.., stay in the store: do not use it on"
                        + " a store in production.",
        subcommands = {
            BenchCommand.Put.class,
            BenchCommand.Range.class,
            BenchCommand.Txn.class,
            BenchCommand.Watch.class,
            BenchCommand.WatchLatency.class,
            BenchCommand.LeaseKeepAlive.class,
            LeaseExpiryCommand.class,
            BenchCommand.Mixed.class,
            CompareCommand.class,
            DnsBenchmark.class,
            CatalogBenchmark.class,
            DiscoveryCommand.class,
            EnvoyCommand.class,
            PermissionBenchmark.class,
            AgentsBenchmark.class,
            RegistryBenchmark.class,
            SidecarBenchmark.class,
            EtcdToolBenchmark.class,
            NacosBenchmark.class,
            RealAgentsBenchmark.class,
            SitesBenchmark.class,
            SpringBenchmark.class
        },
        footer = {"", "Example: rollcall bench put --clients 100 --total 100000"})
public final class BenchCommand implements ExternalCommand {
    private static final String OPERATIONS = "operations";
    private static final String EVENTS = "events";
    private static final String CONSISTENCY = "l: linearizable, s: serializable (default: ${DEFAULT-VALUE})";

    /** etcd's default limit of operations in a transaction. */
    private static final int MAX_TXN_PUTS = 128;

    enum Consistency {
        /** Linearizable: the leader confirms the read. */
        l,
        /** Serializable: the member reads its own state. */
        s
    }

    @Command(
            name = "put",
            description = "Puts random keys.",
            footer = {"", "Example: rollcall bench put --clients 1000 --conns 100 --total 200000 --val-size 256"})
    static final class Put extends LoadCommand {
        @Override
        LoadResult run(ConnectionPool pool, LoadOptions options) throws InterruptedException {
            return measure(KeyedRequests.puts(), OPERATIONS, pool, options);
        }
    }

    @Command(
            name = "range",
            description = "Puts all keys, then reads random keys one at a time.",
            footer = {"", "Example: rollcall bench range --consistency s --clients 100 --total 100000"})
    static final class Range extends LoadCommand {
        @Option(names = "--consistency", paramLabel = "l|s", description = CONSISTENCY)
        private Consistency consistency = Consistency.l;

        @Override
        LoadResult run(ConnectionPool pool, LoadOptions options) throws InterruptedException {
            putKeys(pool, options);
            return measure(KeyedRequests.ranges(consistency == Consistency.s), OPERATIONS, pool, options);
        }
    }

    @Command(
            name = "txn",
            description = "Runs transactions of a comparison that is true and puts of random keys.",
            footer = {"", "Example: rollcall bench txn --ops 4 --clients 100 --total 50000"})
    static final class Txn extends LoadCommand {
        @Option(names = "--ops", paramLabel = "N", description = "puts in each transaction (default: ${DEFAULT-VALUE})")
        private int operations = 2;

        @Override
        void validate() {
            requireRange("--ops", operations, MAX_TXN_PUTS);
        }

        @Override
        LoadResult run(ConnectionPool pool, LoadOptions options) throws InterruptedException {
            return measure(KeyedRequests.txns(operations), OPERATIONS, pool, options);
        }
    }

    @Command(
            name = "watch",
            description = "Puts one key --total times; --clients watch it, each on its own stream. Counts events, whose"
                    + " latency begins with the put.",
            footer = {"", "Example: rollcall bench watch --clients 1000 --conns 100 --total 500"})
    static class Watch extends LoadCommand {
        Watch() {
            total = 100;
        }

        @Override
        LoadResult run(ConnectionPool pool, LoadOptions options) throws InterruptedException {
            return measure(new WatchLoad(), EVENTS, pool, options);
        }
    }

    @Command(
            name = "watch-latency",
            description = "Runs the watch load at a fixed rate of puts, below the capacity of the server.",
            footer = {"", "Example: rollcall bench watch-latency --clients 100 --rate 50 --total 500"})
    static final class WatchLatency extends Watch {
        WatchLatency() {
            total = 500;
            rate = 100;
        }
    }

    @Command(
            name = "lease-keepalive",
            description = "Renews leases: each client has one lease and one stream.",
            footer = {"", "Example: rollcall bench lease-keepalive --clients 100 --total 100000"})
    static final class LeaseKeepAlive extends LoadCommand {
        @Override
        LoadResult run(ConnectionPool pool, LoadOptions options) throws InterruptedException {
            return measure(new KeepAliveLoad(), OPERATIONS, pool, options);
        }
    }

    @Command(
            name = "mixed",
            description = "Puts all keys, then reads and puts random keys.",
            footer = {"", "Example: rollcall bench mixed --reads 90 --clients 100 --total 100000"})
    static final class Mixed extends LoadCommand {
        @Option(
                names = "--reads",
                paramLabel = "PERCENT",
                description = "percentage of ranges; the rest are puts (default: ${DEFAULT-VALUE})")
        private int reads = 75;

        @Option(names = "--consistency", paramLabel = "l|s", description = CONSISTENCY)
        private Consistency consistency = Consistency.l;

        @Override
        void validate() {
            requireRange("--reads", reads, 0, 100);
        }

        @Override
        LoadResult run(ConnectionPool pool, LoadOptions options) throws InterruptedException {
            putKeys(pool, options);
            return measure(KeyedRequests.mixed(reads, consistency == Consistency.s), OPERATIONS, pool, options);
        }
    }
}
