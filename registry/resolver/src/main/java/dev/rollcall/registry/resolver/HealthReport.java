package dev.rollcall.registry.resolver;

import java.util.Objects;

/**
 * The health of a service, as it reports it to its agent.
 *
 * @param text explanation for operators, without secrets; cut after 4,096 characters
 */
public record HealthReport(Level level, String text) {
    private static final int MAX_TEXT = 4_096;

    /** The levels, from best to worst. */
    public enum Level {
        /** The instance gets traffic. */
        PASSING,
        /** The instance gets traffic, and status displays show the text. */
        WARNING,
        /** The instance stays registered, but gets no traffic. */
        CRITICAL
    }

    /** Cuts the text to the length that an agent keeps. */
    public HealthReport {
        Objects.requireNonNull(level, "level");
        if (Objects.requireNonNull(text, "text").length() > MAX_TEXT) {
            text = text.substring(0, Character.isHighSurrogate(text.charAt(MAX_TEXT - 1)) ? MAX_TEXT - 1 : MAX_TEXT);
        }
    }

    /** Returns {@link Level#PASSING} without a text. */
    public static HealthReport passing() {
        return new HealthReport(Level.PASSING, "");
    }

    /** Returns {@link Level#WARNING} with its reason. */
    public static HealthReport warning(String text) {
        return new HealthReport(Level.WARNING, text);
    }

    /** Returns {@link Level#CRITICAL} with its reason. */
    public static HealthReport critical(String text) {
        return new HealthReport(Level.CRITICAL, text);
    }

    /** Returns the report with the worse level; of equal ones, this one if it has a text. */
    HealthReport worse(HealthReport other) {
        int order = level.compareTo(other.level);
        return order > 0 || (order == 0 && !text.isEmpty()) ? this : other;
    }
}
