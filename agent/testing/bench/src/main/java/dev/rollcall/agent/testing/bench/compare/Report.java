package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.Table;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The result of a comparison as text.
 *
 * @param environment lines that describe the machine and the products
 * @param rows all rows, also those that failed
 * @param interrupted whether a signal ended the comparison
 */
record Report(CompareOptions options, List<String> environment, List<Row> rows, boolean interrupted) {
    private static final List<Metric> LOAD_METRICS =
            List.of(Metric.THROUGHPUT, Metric.P50, Metric.P99, Metric.P999, Metric.CPU, Metric.MEMORY);

    /** Prints two tables between the description of the machine and the remarks. */
    void print(PrintWriter out, boolean markdown) {
        environment.forEach(line -> out.println("* " + line));
        out.println("* cells: Rollcall : etcd · ratio; medians of " + options.rounds
                + " rounds that alternate between the two, after " + options.warmUp
                + " operations on each; MB: a member's");
        for (List<List<String>> table : List.of(loads(rows), others(rows))) {
            if (table.size() > 1) {
                out.println();
                if (markdown) {
                    out.print(markdown(table));
                } else {
                    print(out, table);
                }
            }
        }
        List<String> remarks = remarks(rows);
        if (!remarks.isEmpty()) {
            out.println();
            remarks.forEach(remark -> out.println("* " + remark));
        }
    }

    private static void print(PrintWriter out, List<List<String>> lines) {
        Table table = new Table(lines.get(0).toArray(String[]::new));
        lines.stream().skip(1).forEach(line -> table.row(line.toArray()));
        table.print(out);
    }

    /** The table of loads, with a column for each metric. The first line has the headings. */
    static List<List<String>> loads(List<Row> rows) {
        List<String> head = new ArrayList<>(List.of("Nodes", "Load"));
        LOAD_METRICS.forEach(metric -> head.add(metric.unit));
        head.add("Goals");
        List<List<String>> lines = new ArrayList<>(List.of(head));
        for (Row row : rows) {
            if (row.isLoad) {
                List<String> line = new ArrayList<>(List.of(Integer.toString(row.nodes), row.what));
                LOAD_METRICS.forEach(metric -> line.add(row.cell(metric)));
                line.add(row.outcomes(row.figures()));
                lines.add(line);
            }
        }
        return lines;
    }

    /** The table of all other rows, with a line for each figure. The first line has the headings. */
    static List<List<String>> others(List<Row> rows) {
        List<List<String>> lines = new ArrayList<>();
        lines.add(List.of("Nodes", "What", "Unit", "Rollcall", "etcd", "Ratio", "Goal"));
        for (Row row : rows) {
            String nodes = Integer.toString(row.nodes);
            if (row.isLoad) {
                continue;
            }
            for (Figure figure : row.figures()) {
                Metric metric = figure.metric();
                String ours = metric.format(figure.rollcall());
                String theirs = metric.format(figure.etcd());
                String outcome = row.outcomes(List.of(figure));
                lines.add(List.of(nodes, row.what, metric.unit, ours, theirs, figure.ratio(), outcome));
            }
            if (row.figures().isEmpty()) {
                lines.add(List.of(nodes, row.what, "-", "-", "-", "-", row.outcomes(List.of())));
            }
        }
        return lines;
    }

    /** Errors and remarks of all rows. */
    static List<String> remarks(List<Row> rows) {
        return rows.stream()
                .flatMap(row -> Stream.concat(row.errors().stream(), row.remarks().stream())
                        .map(remark -> row.what + ", " + row.nodes + " node(s): " + remark))
                .toList();
    }

    @SuppressWarnings("ReferenceEquality")
    static String markdown(List<List<String>> lines) {
        StringBuilder text = new StringBuilder();
        for (List<String> line : lines) {
            List<String> cells =
                    line.stream().map(cell -> cell.replace("|", "\\|")).toList();
            text.append("| ").append(String.join(" | ", cells)).append(" |\n");
            if (line == lines.get(0)) {
                text.append("|---".repeat(line.size())).append("|\n");
            }
        }
        return text.toString();
    }

    String json() {
        return new JsonObject()
                .put("machine", new JsonArray(environment))
                .put("rounds", options.rounds)
                .put("warmUp", options.warmUp)
                .put("trials", options.trials)
                .put("interrupted", interrupted)
                .put("rows", rows.stream().map(Report::json).toList())
                .encode();
    }

    private static JsonObject json(Row row) {
        JsonArray figures = new JsonArray();
        for (Figure figure : row.figures()) {
            figures.add(new JsonObject()
                    .put("unit", figure.metric().unit)
                    .put("rollcall", number(figure.rollcall()))
                    .put("etcd", number(figure.etcd()))
                    .put("ratio", number(figure.rollcall() / figure.etcd())));
        }
        return new JsonObject()
                .put("nodes", row.nodes)
                .put("what", row.what)
                .put("figures", figures)
                .put("outcome", row.outcomes(row.figures()))
                .put("remarks", new JsonArray(row.remarks()))
                .put("errors", new JsonArray(row.errors()))
                .put("failure", row.failure());
    }

    /** JSON has no NaN. */
    private static @Nullable Double number(double value) {
        return Double.isFinite(value) ? value : null;
    }
}
