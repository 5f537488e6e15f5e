package dev.rollcall.agent.testing.bench;

import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.cli.RemoteCommand;
import dev.rollcall.agent.testing.bench.load.ConnectionPool;
import dev.rollcall.agent.testing.bench.load.KeyedRequests;
import dev.rollcall.agent.testing.bench.load.Load;
import dev.rollcall.agent.testing.bench.load.LoadOptions;
import dev.rollcall.agent.testing.bench.load.LoadResult;
import dev.rollcall.agent.testing.bench.load.ProgressBar;
import dev.rollcall.agent.transport.channel.GrpcClient;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A command that loads running servers. */
abstract class LoadCommand extends RemoteCommand implements Callable<Integer> {
    private static final int PUT_CLIENTS = 256;
    private static final int DEFAULT_MAX_CONNECTIONS = 100;

    @Option(names = "--clients", paramLabel = "N", description = "concurrent clients (default: ${DEFAULT-VALUE})")
    int clients = 100;

    @Option(
            names = "--conns",
            paramLabel = "N",
            description = "connections that the clients share (default: one for each, up to 100)")
    private @Nullable Integer connections;

    @Option(names = "--total", paramLabel = "N", description = "operations of all clients (default: ${DEFAULT-VALUE})")
    long total = 10_000;

    @Option(names = "--key-size", paramLabel = "BYTES", description = "size of each key (default: ${DEFAULT-VALUE})")
    private int keySize = 8;

    @Option(names = "--val-size", paramLabel = "BYTES", description = "size of each value (default: ${DEFAULT-VALUE})")
    private int valueSize = 256;

    @Option(
            names = "--key-space",
            paramLabel = "N",
            description = "number of different keys (default: ${DEFAULT-VALUE})")
    long keySpace = 10_000;

    @Option(
            names = "--rate",
            paramLabel = "N",
            description =
                    "operations started per second, whether the server keeps up or not; latency counts from the time"
                            + " an operation is due. 0: each client starts one when its last is complete (default:"
                            + " ${DEFAULT-VALUE})")
    double rate;

    @Option(names = "--seed", paramLabel = "N", description = "of the choice of keys (default: ${DEFAULT-VALUE})")
    private long seed = 1;

    @Option(names = "--threads", paramLabel = "N", description = "threads of the clients (default: ${DEFAULT-VALUE})")
    private int threads = 1;

    /** Checks the options of the command itself. */
    void validate() {}

    /** Runs the load, prints the result and returns it. */
    abstract LoadResult run(ConnectionPool pool, LoadOptions options) throws InterruptedException;

    @Override
    public final Integer call() throws InterruptedException {
        int conns = connections == null ? Math.min(clients, DEFAULT_MAX_CONNECTIONS) : connections;
        LoadOptions options = new LoadOptions(clients, total, keySize, valueSize, keySpace, rate, seed);
        validate();
        String error = options.error(conns, threads);
        if (error != null) {
            throw usage("--" + error);
        }
        List<StoreEndpoint> endpoints = endpoints();
        TlsCredentials tls = tls();
        refuseIf(tls == null && endpoints.stream().anyMatch(StoreEndpoint::tls), "endpoints with https need --cacert");
        try (GrpcClient client = new GrpcClient(threads, tls);
                ConnectionPool pool = new ConnectionPool(client, endpoints, conns, () -> 0)) {
            return run(pool, options).failed() == 0 ? 0 : 1;
        }
    }

    /** Puts all keys, for loads that read them. */
    final void putKeys(ConnectionPool pool, LoadOptions options) throws InterruptedException {
        LoadOptions puts =
                options.withTotal(options.keySpace()).withClients(PUT_CLIENTS).withRate(0);
        LoadResult result = KeyedRequests.allKeys().run(pool, puts, ProgressBar.of(err(), "keys"));
        if (result.failed() > 0) {
            throw new CommandException("cannot put the keys: " + errors(result));
        }
    }

    /** Runs a load and prints its result. */
    final LoadResult measure(Load load, String unit, ConnectionPool pool, LoadOptions options)
            throws InterruptedException {
        LoadResult result = load.run(pool, options, ProgressBar.of(err(), unit));
        if (json()) {
            out().println(new JsonObject()
                    .put("load", name())
                    .put(unit, result.operations())
                    .put("seconds", result.elapsedNanos() / 1e9)
                    .put("perSecond", result.throughput())
                    .put("meanMs", result.meanMs())
                    .put("p50Ms", result.percentileMs(50))
                    .put("p99Ms", result.percentileMs(99))
                    .put("p999Ms", result.percentileMs(99.9))
                    .put("maxMs", result.maxMs())
                    .put("clientCpuUs", result.clientCpuUs())
                    .put("failed", result.failed())
                    .put("errors", errorCounts(result))
                    .encode());
        } else {
            String pace = options.ratePerSecond() > 0 ? ", " + options.ratePerSecond() + " a second" : "";
            println(
                    "%s: %,d clients on %,d connections, keys of %,d bytes, values of %,d bytes%s",
                    name(), options.clients(), pool.size(), options.keySizeBytes(), options.valueSizeBytes(), pace);
            println("%-11s %,d in %.2f s", unit, result.operations(), result.elapsedNanos() / 1e9);
            println("throughput  %,.0f/s", result.throughput());
            println("latency ms  %s", latency(result));
            println("client CPU  %.1f us each", result.clientCpuUs());
            println("errors      %s", errors(result));
        }
        return result;
    }

    final void println(String format, Object... values) {
        out().println(String.format(Locale.ROOT, format, values));
    }

    static String latency(LoadResult result) {
        return String.format(
                Locale.ROOT,
                "mean %.3f, p50 %.3f, p99 %.3f, p99.9 %.3f, max %.3f",
                result.meanMs(),
                result.percentileMs(50),
                result.percentileMs(99),
                result.percentileMs(99.9),
                result.maxMs());
    }

    static JsonObject errorCounts(LoadResult result) {
        return new JsonObject(new TreeMap<String, Object>(result.errors()));
    }

    /** All errors, such as {@code 3: 2 x timeout; 1 x connection lost}. */
    static String errors(LoadResult result) {
        if (result.errors().isEmpty()) {
            return "0";
        }
        return new TreeMap<>(result.errors())
                .entrySet().stream()
                        .map(error -> String.format(Locale.ROOT, "%,d x %s", error.getValue(), error.getKey()))
                        .collect(Collectors.joining("; ", String.format(Locale.ROOT, "%,d: ", result.failed()), ""));
    }
}
