package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/** Compares Rollcall with etcd. A benchmark that fails does not prevent the others. */
final class Comparison {
    /** Ctrl-C reaches all processes of a terminal: servers may have ended before this process gets the signal. */
    private static final int SIGNAL_MS = 200;

    private static final List<Kind> OF_EACH_SIZE = List.of(
            new Kind(ColdBenchmark.NAME, new ColdBenchmark()),
            new Kind(LeaseExpiryBenchmark.NAME, new LeaseExpiryBenchmark()),
            new Kind(LargeStoreBenchmark.NAME, new LargeStoreBenchmark()),
            new Kind(FailoverBenchmark.KILLED, new FailoverBenchmark(false)),
            new Kind(FailoverBenchmark.SILENT, new FailoverBenchmark(true)),
            new Kind(RegistrationBenchmark.NAME, context -> new RegistrationBenchmark().run(context)));
    private static final List<Kind> OF_ONE_VOTER = List.of(
            new Kind("start", VoterBenchmarks::start),
            new Kind("idle-memory", VoterBenchmarks::idleMemory),
            new Kind("restart", VoterBenchmarks::restart));

    private record Kind(String name, Benchmark benchmark) {}

    /** A benchmark with one cluster size. */
    record Run(Benchmark benchmark, int nodes) {}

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
    static Report run(CompareOptions options, Path launcher, Path directory, PrintWriter log)
            throws IOException, InterruptedException {
        Encryption tls = options.tls ? Encryption.create(directory) : null;
        List<String> flags = tls == null ? List.of() : tls.flags();
        Product rollcall = Product.rollcall(launcher).with(flags);
        Product etcd = Product.etcd(options.etcd).with(flags);
        List<String> environment = Machine.describe(directory, rollcall, etcd);
        TlsCredentials client = tls == null ? null : tls.client();
        IntFunction<BenchmarkContext> contexts = nodes ->
                new BenchmarkContext(options, rollcall, etcd, directory, client, log, nodes, new ArrayList<>());
        return run(plan(options), options, environment, contexts);
    }

    private static List<Run> plan(CompareOptions options) {
        List<Run> runs = new ArrayList<>();
        for (int nodes : options.nodes) {
            if (LoadCase.ALL.stream().anyMatch(load -> options.isMeasured(load.name(), nodes))) {
                runs.add(new Run(context -> new LoadBenchmark(context).run(), nodes));
            }
        }
        options.nodes.forEach(nodes -> runs.addAll(selected(OF_EACH_SIZE, options, nodes)));
        runs.addAll(selected(OF_ONE_VOTER, options, 1));
        return runs;
    }

    private static List<Run> selected(List<Kind> kinds, CompareOptions options, int nodes) {
        return kinds.stream()
                .filter(kind -> options.isMeasured(kind.name(), nodes))
                .map(kind -> new Run(kind.benchmark(), nodes))
                .toList();
    }

    /** Runs benchmarks in order; an interruption ends them. The report has the rows measured so far. */
    static Report run(
            List<Run> runs, CompareOptions options, List<String> environment, IntFunction<BenchmarkContext> contexts) {
        List<Row> rows = new ArrayList<>();
        for (Run run : runs) {
            BenchmarkContext context = contexts.apply(run.nodes());
            try {
                try {
                    run.benchmark().run(context);
                    rows.addAll(context.rows());
                } catch (RuntimeException e) {
                    awaitSignal();
                    context.log().println("failed: " + e.getMessage());
                    context.rows().forEach(row -> row.fail(reason(e)));
                    rows.addAll(context.rows());
                    if (rows.stream().allMatch(row -> row.figures().isEmpty())) {
                        // The products do not run on this machine.
                        break;
                    }
                }
            } catch (InterruptedException e) {
                context.rows().forEach(row -> row.fail("interrupted"));
                rows.addAll(context.rows());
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
        String line = String.valueOf(failure.getMessage()).split("[\r\n]", 2)[0].strip();
        return failure instanceof CommandException ? line.replaceFirst(":$", "") : failure.toString();
    }
}
