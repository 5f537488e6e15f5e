package dev.rollcall.registry.core.checks;

import dev.rollcall.client.syntax.PlainText;
import java.util.stream.Collectors;

/**
 * Result of one probe.
 *
 * @param output text for operators; longer output is truncated
 */
public record CheckResult(Outcome outcome, String output) {
    /** Maximum length of the output, in characters. */
    public static final int MAX_OUTPUT = 4_096;

    private static final int MAX_SUMMARY = 256;

    /** Outcome of a probe. */
    public enum Outcome {
        /** Healthy. */
        PASS,
        /** Healthy, but the service returned a warning. */
        WARN,
        /** Not healthy. */
        FAIL,
        /** No response before the timeout. */
        SILENT,
        /** The connection was accepted, and then closed without a response, as by a proxy whose process is gone. */
        DROPPED,
        /** Connection refused; by default the check becomes critical immediately. */
        REFUSED,
        /** The agent could not run the probe or receive its response. Says nothing about the service. */
        INCONCLUSIVE;

        public boolean isHealthy() {
            return this == PASS || this == WARN;
        }
    }

    public CheckResult {
        output = truncated(
                escapeLines(output.replaceAll("[\\p{Cntrl}&&[^\n]]+", " ").strip()), MAX_OUTPUT);
    }

    /** Applies {@link PlainText#escape} to each line. */
    static String escapeLines(String text) {
        return text.lines().map(PlainText::escape).collect(Collectors.joining("\n"));
    }

    CheckResult truncatedTo(int characters) {
        return output.length() <= characters ? this : new CheckResult(outcome, truncated(output, characters));
    }

    /** Returns the first line of the output, for log lines and the instance record. */
    public String summary() {
        int end = output.indexOf('\n');
        return truncated(end < 0 ? output : output.substring(0, end).strip(), MAX_SUMMARY);
    }

    /** Returns the summary without the parts that differ between two probes that fail for the same reason. */
    String reason() {
        return output.startsWith("HTTP ") ? output.substring(0, Math.min(8, output.length())) : summary();
    }

    private static String truncated(String text, int limit) {
        if (text.length() <= limit) {
            return text;
        }
        return text.substring(0, Character.isHighSurrogate(text.charAt(limit - 1)) ? limit - 1 : limit) + "...";
    }
}
