package dev.rollcall.agent.cli;

import dev.rollcall.client.syntax.PlainText;
import io.vertx.core.json.JsonObject;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats aligned columns with a heading. */
public final class Table {
    private static final String GAP = "  ";

    /** The heading and the cells of each column. */
    private final List<List<String>> columns = new ArrayList<>();

    public Table(String... headings) {
        List.of(headings).forEach(heading -> columns.add(new ArrayList<>(List.of(heading))));
    }

    /**
     * Adds a row with one cell per heading. Null and empty cells are printed as a dash, so that the output can be split into
     * columns.
     */
    public void row(@Nullable Object... cells) {
        if (cells.length != columns.size()) {
            throw new IllegalArgumentException(cells.length + " cells for " + columns.size() + " headings");
        }
        for (int i = 0; i < cells.length; i++) {
            String text = cells[i] == null ? "" : PlainText.escape(String.valueOf(cells[i]));
            columns.get(i).add(text.isEmpty() ? "-" : text);
        }
    }

    /** Returns a cell such as {@code grpc=9090,http=8080}. */
    static String pairs(JsonObject values) {
        return values.stream()
                .map(pair -> pair.getKey() + "=" + pair.getValue())
                .sorted()
                .collect(Collectors.joining(","));
    }

    /** Returns a cell such as {@code 12.5%}; an empty one for null. */
    static String percent(@Nullable Number value) {
        return value == null ? "" : value.toString().replaceFirst("\\.0$", "") + "%";
    }

    /** Removes those of these columns that no row has filled. Call it after the last row. */
    Table omitEmpty(String... headings) {
        columns.removeIf(column -> List.of(headings).contains(column.get(0))
                && column.stream().skip(1).allMatch("-"::equals));
        return this;
    }

    public void print(PrintWriter out) {
        out.println(text());
    }

    /** Returns the lines, without a final line break. */
    String text() {
        String[] lines = new String[columns.get(0).size()];
        Arrays.fill(lines, "");
        for (List<String> column : columns) {
            int width = column.stream().mapToInt(String::length).max().orElseThrow();
            for (int i = 0; i < lines.length; i++) {
                lines[i] += column.get(i) + " ".repeat(width - column.get(i).length()) + GAP;
            }
        }
        return Arrays.stream(lines).map(String::stripTrailing).collect(Collectors.joining("\n"));
    }
}
