package dev.rollcall.agent.cli;

import dev.rollcall.net.text.PlainText;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Formats aligned columns with a heading. */
public final class Table {
    private static final String GAP = "  ";

    private final List<String[]> rows = new ArrayList<>();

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

    public void print(PrintWriter out) {
        lines().forEach(out::println);
    }

    List<String> lines() {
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
                line.append(row[i])
                        .append(" ".repeat(widths[i] - row[i].length()))
                        .append(GAP);
            }
            lines.add(line.toString().stripTrailing());
        }
        return lines;
    }
}
