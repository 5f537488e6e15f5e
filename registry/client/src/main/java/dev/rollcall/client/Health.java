package dev.rollcall.client;

import java.util.Objects;

/**
 * The health of a service, as it reports it to its agent.
 *
 * @param text explanation for operators, without secrets; cut after 4,096 characters
 */
public record Health(Level level, String text) {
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
    public Health {
        Objects.requireNonNull(level, "level");
        if (Objects.requireNonNull(text, "text").length() > MAX_TEXT) {
            text = text.substring(0, Character.isHighSurrogate(text.charAt(MAX_TEXT - 1)) ? MAX_TEXT - 1 : MAX_TEXT);
        }
    }

    /** Returns {@link Level#PASSING} without a text. */
    public static Health passing() {
        return new Health(Level.PASSING, "");
    }

    /** Returns {@link Level#WARNING} with its reason. */
    public static Health warning(String text) {
        return new Health(Level.WARNING, text);
    }

    /** Returns {@link Level#CRITICAL} with its reason. */
    public static Health critical(String text) {
        return new Health(Level.CRITICAL, text);
    }

    /** Returns the report with the worse level; of equal ones, this one if it has a text. */
    Health worse(Health other) {
        int order = level.compareTo(other.level);
        return order > 0 || (order == 0 && !text.isEmpty()) ? this : other;
    }
}
