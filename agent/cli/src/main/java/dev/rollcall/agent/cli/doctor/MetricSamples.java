package dev.rollcall.agent.cli.doctor;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The samples of a page in the text format of Prometheus. */
final class MetricSamples {
    static final MetricSamples NONE = new MetricSamples();

    private static final Pattern SAMPLE = Pattern.compile("([a-zA-Z_:][\\w:]*)(?:\\{(.*)})? (\\S+)");
    private static final Pattern LABEL = Pattern.compile("(\\w+)=\"((?:[^\"\\\\]|\\\\.)*)\"");

    /** Values by labels, by name. */
    private final Map<String, Map<String, Double>> samples = new HashMap<>();

    private MetricSamples() {}

    static MetricSamples parse(String page) {
        MetricSamples parsed = new MetricSamples();
        page.lines().map(SAMPLE::matcher).filter(Matcher::matches).forEach(sample -> {
            Map<String, Double> values = parsed.samples.computeIfAbsent(sample.group(1), name -> new HashMap<>());
            values.put(sample.group(2) == null ? "" : sample.group(2), number(sample.group(3)));
        });
        return parsed;
    }

    private static double number(String text) {
        try {
            return Double.parseDouble(text.endsWith("Inf") ? text + "inity" : text);
        } catch (NumberFormatException otherFormat) {
            return Double.NaN;
        }
    }

    boolean has(String name) {
        return samples.containsKey(name);
    }

    /** Returns the value of a metric without labels; NaN if it does not exist. */
    double value(String name) {
        return samples.getOrDefault(name, Map.of()).getOrDefault("", Double.NaN);
    }

    /** Returns the values of a metric by the value of a label. */
    Map<String, Double> byLabel(String name, String label) {
        Map<String, Double> values = new TreeMap<>();
        samples.getOrDefault(name, Map.of()).forEach((labels, value) -> {
            for (Matcher each = LABEL.matcher(labels); each.find(); ) {
                if (each.group(1).equals(label)) {
                    values.put(each.group(2), value);
                }
            }
        });
        return values;
    }
}
