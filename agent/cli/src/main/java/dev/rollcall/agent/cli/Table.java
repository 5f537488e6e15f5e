package dev.rollcall.agent.cli;

import dev.rollcall.net.text.PlainText;
import io.vertx.core.json.JsonObject;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats aligned columns with a heading. */
public final class Table {
    private static final String GAP = "  ";

    private final List<String[]> rows = new ArrayList<>();

    private final Set<String> omitted = new HashSet<>();

    public Table(String... headings) {
        rows.add(headings);
    }

    /**
     * Adds a row with one cell per heading. Null and empty cells are printed as a dash, so that the output can be split into
     * columns.
     */
    public void row(@Nullable Object... cells) {
        String[] row = new String[rows.get(0).length];
        if (cells.length != row.length) {
            throw new IllegalArgumentException(cells.length + " cells for " + row.length + " headings");
        }
        for (int i = 0; i < row.length; i++) {
            String text = cells[i] == null ? "" : PlainText.escape(String.valueOf(cells[i]));
            row[i] = text.isEmpty() ? "-" : text;
        }
        rows.add(row);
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

    /** Leaves out those of these columns that no row added so far has filled. */
    Table omitEmpty(String... headings) {
        for (String heading : headings) {
            int column = List.of(rows.get(0)).indexOf(heading);
            if (rows.stream().skip(1).allMatch(row -> row[column].equals("-"))) {
                omitted.add(heading);
            }
        }
        return this;
    }

    public void print(PrintWriter out) {
        out.println(text());
    }

    /** Returns the lines, without a final line break. */
    String text() {
        List<String> lines = new ArrayList<>();
        int[] widths = new int[rows.get(0).length];
        for (String[] row : rows) {
            for (int i = 0; i < row.length; i++) {
                widths[i] = Math.max(widths[i], row[i].length());
            }
        }
        for (String[] row : rows) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < row.length; i++) {
                if (!omitted.contains(rows.get(0)[i])) {
                    line.append(row[i] + " ".repeat(widths[i] - row[i].length()) + GAP);
                }
            }
            lines.add(line.toString().stripTrailing());
        }
        return String.join("\n", lines);
    }
}
