package dev.rollcall.agent.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/** Compares Rollcall with etcd. A benchmark that fails does not prevent the others. */
public final class Comparison {
    /** Ctrl-C reaches all processes of a terminal: servers may have ended before this process gets the signal. */
    private static final int SIGNAL_MS = 200;

    private static final List<Kind> OF_EACH_SIZE = List.of(
            new Kind(ColdBenchmark.NAME, ColdBenchmark::new),
            new Kind(LeaseExpiryBenchmark.NAME, LeaseExpiryBenchmark::new),
            new Kind(FailoverBenchmark.KILLED, (context, nodes) -> new FailoverBenchmark(context, nodes, false)),
            new Kind(FailoverBenchmark.SILENT, (context, nodes) -> new FailoverBenchmark(context, nodes, true)),
            new Kind(RegistrationBenchmark.NAME, RegistrationBenchmark::new));
    private static final List<Kind> OF_ONE_VOTER = List.of(
            new Kind(StartupBenchmark.NAME, (context, nodes) -> new StartupBenchmark(context)),
            new Kind(IdleMemoryBenchmark.NAME, (context, nodes) -> new IdleMemoryBenchmark(context)),
            new Kind(RestartBenchmark.NAME, (context, nodes) -> new RestartBenchmark(context)));

    private record Kind(String name, BiFunction<BenchmarkContext, Integer, Benchmark> factory) {}

    private Comparison() {}

    /** Names of all rows, for {@code --only}. */
    static List<String> rowNames() {
        List<String> names = new ArrayList<>();
        LoadCase.ALL.forEach(load -> names.add(load.name()));
        OF_EACH_SIZE.forEach(kind -> names.add(kind.name()));
        OF_ONE_VOTER.forEach(kind -> names.add(kind.name()));
        return names;
    }

    /**
     * Runs the selected benchmarks.
     *
     * @param directory for data and logs
     * @param log for the result of each round
     */
    public static Report run(CompareOptions options, Path launcher, Path directory, PrintWriter log)
            throws IOException, InterruptedException {
        Encryption tls = options.tls ? Encryption.create(directory) : null;
        List<String> flags = tls == null ? List.of() : tls.flags();
        Product rollcall = Product.rollcall(launcher).with(flags);
        Product etcd = Product.etcd(options.etcd).with(flags);
        List<String> environment = Machine.describe(directory, rollcall, etcd);
        var context = new BenchmarkContext(options, rollcall, etcd, directory, tls == null ? null : tls.client(), log);
        return run(benchmarks(context), options, environment, log);
    }

    private static List<Benchmark> benchmarks(BenchmarkContext context) {
        CompareOptions options = context.options();
        List<Benchmark> benchmarks = new ArrayList<>();
        for (int nodes : options.nodes) {
            if (LoadCase.ALL.stream().anyMatch(load -> options.isMeasured(load.name(), nodes))) {
                benchmarks.add(new LoadBenchmark(context, nodes));
            }
        }
        for (int nodes : options.nodes) {
            benchmarks.addAll(selected(OF_EACH_SIZE, context, nodes));
        }
        benchmarks.addAll(selected(OF_ONE_VOTER, context, 1));
        return benchmarks;
    }

    private static List<Benchmark> selected(List<Kind> kinds, BenchmarkContext context, int nodes) {
        return kinds.stream()
                .filter(kind -> context.options().isMeasured(kind.name(), nodes))
                .map(kind -> kind.factory().apply(context, nodes))
                .toList();
    }

    /** Runs benchmarks in order; an interruption ends them. The report has the rows measured so far. */
    static Report run(List<Benchmark> benchmarks, CompareOptions options, List<String> environment, PrintWriter log) {
        List<Row> rows = new ArrayList<>();
        for (Benchmark benchmark : benchmarks) {
            try {
                try {
                    benchmark.run();
                    rows.addAll(benchmark.rows(null));
                } catch (RuntimeException e) {
                    awaitSignal();
                    log.println("failed: " + e.getMessage());
                    rows.addAll(benchmark.rows(reason(e)));
                    if (rows.stream().allMatch(row -> row.figures().isEmpty())) {
                        // The products do not run on this machine.
                        break;
                    }
                }
            } catch (InterruptedException e) {
                rows.addAll(benchmark.rows("interrupted"));
                return new Report(options, environment, rows, true);
            }
        }
        return new Report(options, environment, rows, false);
    }

    /** Called after a failure: throws if the same signal that ended a server interrupts this thread. */
    static void awaitSignal() throws InterruptedException {
        TimeUnit.MILLISECONDS.sleep(SIGNAL_MS);
    }

    /** The first line of a failure; the end of a server's log may follow it. */
    static String reason(RuntimeException failure) {
        String line = String.valueOf(failure.getMessage())
                .lines()
                .findFirst()
                .orElse("")
                .strip();
        return failure instanceof CommandException ? line.replaceFirst(":$", "") : failure.toString();
    }
}
