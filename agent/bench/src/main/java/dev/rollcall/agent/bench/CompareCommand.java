package dev.rollcall.agent.bench;

import dev.rollcall.agent.bench.compare.CompareOptions;
import dev.rollcall.agent.bench.compare.Comparison;
import dev.rollcall.agent.bench.compare.Report;
import dev.rollcall.agent.cli.CommandException;
import java.io.IOException;
import java.nio.file.Path;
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
final class CompareCommand extends ServersCommand {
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
            description = "table, markdown or json (default: ${DEFAULT-VALUE})")
    private Format format = Format.table;

    @Override
    void validate() {
        try {
            options.validate();
        } catch (IllegalArgumentException e) {
            throw usage(String.valueOf(e.getMessage()));
        }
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
                .map(row -> row.what() + ", " + row.nodes() + " node(s)")
                .collect(Collectors.joining("; "));
        if (!failed.isEmpty()) {
            keepLogs = true;
            throw new CommandException("failed, or with errors: " + failed + " (logs are in " + directory + ")");
        }
    }
}
