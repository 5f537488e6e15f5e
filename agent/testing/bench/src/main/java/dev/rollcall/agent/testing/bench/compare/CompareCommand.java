package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "compare",
        description =
                "Compares Rollcall with etcd: starts both on this machine, runs the same loads on both in turn, and"
                        + " prints medians and their ratio.",
        footer = {
            "",
            "Examples:",
            "  rollcall bench compare --etcd /usr/bin/etcd -w markdown",
            "  rollcall bench compare --etcd /usr/bin/etcd --nodes 1 --only put-100 --rounds 3 --warm-up 50000"
        })
public final class CompareCommand extends ServersCommand {
    enum Format {
        table,
        markdown,
        json
    }

    @Mixin
    private CompareOptions options = new CompareOptions();

    @Option(
            names = {"-w", "--write-out"},
            paramLabel = "FORMAT",
            description = "table, markdown or json" + DEFAULT)
    private Format format = Format.table;

    @Override
    void validate() {
        options.nodes.forEach(size -> requireRange("--nodes", size, 7));
        List<String> names = Comparison.rowNames();
        for (String name : options.only) {
            boolean unknown = names.stream().noneMatch(row -> CompareOptions.matches(row, name));
            refuseIf(unknown, "--only: there is no row '" + name + "', only " + String.join(", ", names));
        }
        refuseIf(
                options.nodes.stream().noneMatch(size -> names.stream().anyMatch(row -> options.isMeasured(row, size))),
                "--only: " + String.join(", ", options.only) + " is not measured with these --nodes");
        refuseIf(options.rounds < 1, "--rounds: 1 or more expected, not " + options.rounds);
        refuseIf(options.warmUp < 0, "--warm-up: 0 or more expected, not " + options.warmUp);
        requireRange("--key-space", options.keySpace, 1_000, 9_999_999);
        boolean validScale = options.scale > 0 && options.scale <= 1_000;
        refuseIf(!validScale, "--scale: above 0 and up to 1000 expected, not " + options.scale);
        refuseIf(options.trials < 1, "--trials: 1 or more expected, not " + options.trials);
        requireRange("--keys", options.keys, 9_999_999);
        requireRange("--store-keys", options.storeKeys, 9_999_999);
        requireRange("--leases", options.leases, 1_000_000);
    }

    @Override
    void run(Path rollcall, Path directory) throws IOException, InterruptedException {
        Report report = Comparison.run(options, rollcall, directory, err());
        if (format == Format.json) {
            out().println(report.json());
        } else {
            report.print(out(), format == Format.markdown);
        }
        // After a signal, the process ends before the output is flushed elsewhere.
        out().flush();
        if (report.interrupted()) {
            err().println("rollcall: interrupted: not all rows were measured");
            throw new InterruptedException();
        }
        String failed = report.rows().stream()
                .filter(row -> !row.isSound())
                .map(row -> row.what + ", " + row.nodes + " node(s)")
                .collect(Collectors.joining("; "));
        if (!failed.isEmpty()) {
            keepLogs = true;
            throw new CommandException("failed, or with errors: " + failed + " (logs are in " + directory + ")");
        }
    }
}
