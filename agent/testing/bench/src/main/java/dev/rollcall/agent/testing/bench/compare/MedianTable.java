package dev.rollcall.agent.testing.bench.compare;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** A table in Markdown with a column for each server. A cell is the median of its samples, and ratios refer to the last column. */
final class MedianTable {
    private final List<String> columns;
    private final Map<String, Line> lines = new LinkedHashMap<>();

    private record Line(int decimals, Map<String, List<Double>> samples) {}

    MedianTable(List<String> columns) {
        this.columns = columns;
    }

    static MedianTable of(List<Product> products) {
        return new MedianTable(products.stream().map(Product::name).toList());
    }

    /** Adds a sample. The rows are in the order of their first samples. */
    void add(String column, String what, int decimals, double value) {
        lines.computeIfAbsent(what, key -> new Line(decimals, new HashMap<>()))
                .samples()
                .computeIfAbsent(column, key -> new ArrayList<>())
                .add(value);
    }

    String markdown() {
        List<String> compared = columns.subList(0, columns.size() - 1);
        List<String> head = new ArrayList<>(List.of("What"));
        head.addAll(columns);
        compared.forEach(column -> head.add(compared.size() == 1 ? "Ratio" : "Ratio of " + column));
        List<List<String>> table = new ArrayList<>(List.of(head));
        lines.forEach((what, line) -> {
            List<Double> medians = columns.stream()
                    .map(column -> Figure.median(line.samples().getOrDefault(column, List.of())))
                    .toList();
            List<String> cells = new ArrayList<>(List.of(what));
            medians.forEach(median -> cells.add(format(median, line.decimals())));
            for (int i = 0; i < compared.size(); i++) {
                cells.add(format(medians.get(i) / medians.get(compared.size()), 2));
            }
            table.add(cells);
        });
        return Report.markdown(table);
    }

    private static String format(double value, int decimals) {
        String format = "%,." + decimals + "f";
        return Double.isFinite(value) ? String.format(Locale.ROOT, format, value) : "-";
    }
}
