package dev.rollcall.agent.testing.bench.compare;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.testing.bench.load.Calls;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.storage.api.PutRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares clusters of three under etcd's own load generator. */
@Command(
        name = "etcd",
        description = "Compares clusters of three with etcd under etcd's own load generator, tools/benchmark.",
        footer = {"", "Example: rollcall bench etcd --etcd /usr/bin/etcd --large-store"})
public final class EtcdToolBenchmark extends ServersCommand {
    private static final int NODES = 3;
    private static final int SETTLE_S = 10;
    private static final String RATE = "Requests/sec:\\s+([\\d.]+)";
    private static final ByteString READ_KEY = ByteString.copyFromUtf8("a");
    private static final String PUT = "put --key-size 8 --val-size 256 --key-space-size 100000 ";
    private static final String COLD = PUT + "--clients 8 --conns 8 --total 4000";
    private static final String WARM_UP = PUT + "--clients 1000 --conns 100 --total 100000 --sequential-keys";
    private static final List<Load> LOADS = List.of(
            new Load("puts of 1 client", PUT + "--total 2000"),
            new Load("puts of 100 clients", PUT + "--clients 100 --conns 100 --total 15000"),
            new Load("puts of 1,000 clients", PUT + "--clients 1000 --conns 100 --total 30000"),
            new Load("linearizable reads of 100 clients", "range a --clients 100 --conns 100 --total 25000"),
            new Load(
                    "events for 1,000 watchers",
                    "watch --clients 10 --conns 10 --streams 100 --watch-per-stream 10 --put-total 300"));

    private record Load(String what, String arguments) {}

    @Option(names = "--etcd", required = true, paramLabel = "PATH", description = "etcd's executable")
    private Path etcd = Path.of("etcd");

    @Option(names = "--native", paramLabel = "PATH", description = "Rollcall's native executable, as a third server")
    private @Nullable Path nativeExecutable;

    @Option(names = "--benchmark", paramLabel = "PATH", description = "the load generator" + DEFAULT)
    private String benchmark = "benchmark";

    @Option(names = "--rounds", paramLabel = "N", description = "rounds of each load" + DEFAULT)
    private int rounds = 3;

    @Option(names = "--large-store", description = "fill a store with distinct keys, instead of the loads")
    private boolean largeStore;

    @Option(names = "--store-keys", paramLabel = "N", description = "keys of the large store" + DEFAULT)
    private int storeKeys = 1_500_000;

    @Override
    void validate() {
        String unused = largeStore ? "--rounds" : "--store-keys";
        refuseIf(
                spec().commandLine().getParseResult().hasMatchedOption(unused),
                unused + (largeStore ? " has no effect with" : " needs") + " --large-store");
        requireRange("--rounds", rounds, Integer.MAX_VALUE);
        requireRange("--store-keys", storeKeys, Integer.MAX_VALUE);
    }

    @Override
    void run(Path rollcall, Path directory) throws IOException, InterruptedException {
        List<Product> products = new ArrayList<>(List.of(Product.rollcall(rollcall), Product.etcd(etcd)));
        if (nativeExecutable != null) {
            products.add(0, new Product("Native", List.of(Product.executable(nativeExecutable, "--native"), "agent")));
        }
        MedianTable table = MedianTable.of(products);
        for (int round = 0; round < (largeStore ? 1 : rounds); round++) {
            for (Product product : products) {
                log("a new cluster of " + product);
                try (Cluster cluster = new Cluster(product, NODES, directory, null)) {
                    cluster.start();
                    if (largeStore) {
                        fill(cluster, table);
                    } else {
                        table.add(product.name(), "the first 4,000 puts of 8 clients, per s", 0, rate(cluster, COLD));
                    }
                }
            }
        }
        if (!largeStore) {
            warmLoads(products, directory, table);
        }
        addTable(table);
    }

    private void warmLoads(List<Product> products, Path directory, MedianTable table)
            throws IOException, InterruptedException {
        List<Cluster> clusters = products.stream()
                .map(product -> new Cluster(product, NODES, directory, null))
                .toList();
        try {
            for (Cluster cluster : clusters) {
                log("warm-up of " + cluster.product());
                cluster.start();
                generate(cluster, WARM_UP);
                GrpcChannel writer = cluster.connect(0);
                Calls.await(Calls.put(
                        writer,
                        PutRequest.newBuilder()
                                .setKey(READ_KEY)
                                .setValue(READ_KEY)
                                .build()));
                writer.close();
            }
            for (Load load : LOADS) {
                log(load.what());
                for (int round = 0; round <= rounds; round++) {
                    for (Cluster cluster : clusters) {
                        double rate = rate(cluster, load.arguments());
                        // The first round lets the JIT compiler adapt to the load.
                        if (round > 0) {
                            table.add(cluster.product().name(), load.what() + ", per s", 0, rate);
                        }
                    }
                }
            }
        } finally {
            clusters.forEach(Cluster::close);
        }
    }

    private void fill(Cluster cluster, MedianTable table) throws IOException, InterruptedException {
        String name = cluster.product().name();
        try (StallProbe probe = new StallProbe(cluster)) {
            String report = generate(
                    cluster,
                    "put --clients 300 --conns 30 --key-size 48 --val-size 128 --sequential-keys --key-space-size "
                            + storeKeys + " --total " + storeKeys);
            table.add(name, "puts per s", 0, ServerProcess.number(report, RATE));
            table.add(name, "elections", 0, (double) probe.elections());
            table.add(name, "longest local read, ms", 0, probe.longestMs());
            table.add(name, "slowest put, ms", 0, 1_000 * ServerProcess.number(report, "Slowest:\\s+([\\d.]+)"));
        }
        TimeUnit.SECONDS.sleep(SETTLE_S);
        double mib = IntStream.range(0, NODES)
                .mapToDouble(i -> ProcFiles.residentMib(cluster.member(i).pid()))
                .sum();
        table.add(name, "resident memory of a member, MiB", 0, mib / NODES);
        cluster.member(0).close();
        table.add(name, "`kill -9` until that member reads again, ms", 0, VoterBenchmarks.startMs(cluster));
    }

    /** The load "watch" first reports the creation of its watches, so the last rate counts. */
    private double rate(Cluster cluster, String arguments) throws IOException, InterruptedException {
        return ServerProcess.number(generate(cluster, arguments), RATE);
    }

    private String generate(Cluster cluster, String arguments) throws IOException, InterruptedException {
        String endpoints = cluster.endpoints().stream().map(Object::toString).collect(Collectors.joining(","));
        List<String> command = new ArrayList<>(List.of(benchmark, "--endpoints", endpoints));
        command.addAll(List.of(arguments.split(" ", -1)));
        String report = ServerProcess.run(command, cluster.directory());
        int errors = report.indexOf("Error distribution");
        if (errors >= 0) {
            throw new CommandException(
                    "'" + arguments + "' has failed on " + cluster.product() + ":\n" + report.substring(errors));
        }
        return report;
    }
}
