package dev.rollcall.registry.resolver;

import dev.rollcall.client.Health;
import java.util.Objects;

/**
 * The health of a service, as it reports it to its agent.
 *
 * @param text explanation for operators, without secrets; cut after 4,096 characters
 */
public record HealthReport(Level level, String text) {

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
        text = Health.warning(text).text();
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

    Health toClient() {
        return new Health(Health.Level.valueOf(level.name()), text);
    }
}
