package dev.rollcall.agent.testing.bench.compare;

import static dev.rollcall.agent.testing.bench.compare.ServersCommand.DEFAULT;

import dev.rollcall.agent.testing.bench.load.LoadOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** Options of {@code rollcall bench compare}. */
final class CompareOptions {
    private static final int KEY_BYTES = 8;
    static final int VALUE_BYTES = 256;

    @Option(names = "--etcd", required = true, paramLabel = "PATH", description = "an etcd binary, 3.4 or later")
    Path etcd = Path.of("etcd");

    @Option(
            names = "--nodes",
            split = ",",
            hideParamSyntax = true,
            paramLabel = "N,..",
            description = "cluster sizes to measure (default: 1,3)")
    List<Integer> nodes = List.of(1, 3);

    @Option(
            names = "--only",
            split = ",",
            hideParamSyntax = true,
            paramLabel = "ROW",
            description = "measure only these rows, of: ${COMPLETION-CANDIDATES}; put selects all that begin with put-",
            completionCandidates = RowNames.class)
    List<String> only = List.of();

    @Option(names = "--tls", description = "encrypt all connections; only for the rows of loads")
    boolean tls;

    @Option(names = "--rounds", paramLabel = "N", description = "rounds of each load" + DEFAULT)
    int rounds = 5;

    @Option(
            names = "--warm-up",
            paramLabel = "N",
            description = "operations on each cluster before the first round" + DEFAULT)
    long warmUp = 300_000;

    @Option(
            names = "--key-space",
            paramLabel = "N",
            description = "number of different keys; all are put first" + DEFAULT)
    long keySpace = 100_000;

    @Option(names = "--scale", paramLabel = "FACTOR", description = "multiplies the operations of a round" + DEFAULT)
    double scale = 1;

    @Option(names = "--trials", paramLabel = "N", description = "repetitions of starts and failovers" + DEFAULT)
    int trials = 10;

    @Option(names = "--keys", paramLabel = "N", description = "keys of the restart rows" + DEFAULT)
    int keys = 1_000_000;

    @Option(names = "--store-keys", paramLabel = "N", description = "keys of the large store" + DEFAULT)
    int storeKeys = 1_500_000;

    @Option(names = "--leases", paramLabel = "N", description = "leases that expire together" + DEFAULT)
    int leases = 100_000;

    /** Names of the rows, for the help text. */
    private static final class RowNames extends ArrayList<String> {
        RowNames() {
            super(Comparison.rowNames());
        }
    }

    /** A load with the sizes of keys and values that all rows use, and without a fixed rate. */
    static LoadOptions load(int clients, long total, long keySpace, long seed) {
        return new LoadOptions(clients, total, KEY_BYTES, VALUE_BYTES, keySpace, 0, seed);
    }

    /** Whether a row is selected and can be measured with this cluster size: some need members beside the leader. */
    boolean isMeasured(String row, int size) {
        boolean possible = switch (row) {
            case FailoverBenchmark.KILLED, FailoverBenchmark.SILENT, LargeStoreBenchmark.NAME -> size > 2;
            case RegistrationBenchmark.NAME -> size > 1;
            default -> true;
        };
        boolean load = LoadCase.ALL.stream().anyMatch(any -> any.name().equals(row));
        return possible && (load || !tls) && (only.isEmpty() || only.stream().anyMatch(name -> matches(row, name)));
    }

    static boolean matches(String row, String name) {
        return row.equals(name) || row.startsWith(name + "-");
    }
}
