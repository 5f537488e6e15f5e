package dev.rollcall.agent.cli;

import dev.rollcall.registry.platform.settings.GoDuration;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Reads and prints times in the zone of this host. */
final class Times {
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT);

    private Times() {}

    /** Parses a local time; a time of day means its last occurrence. Returns null for any other text. */
    static @Nullable Instant past(String text) {
        return parseLocal(text, false);
    }

    /** Parses RFC 3339 or a local time; a time of day means its next occurrence. Returns null for any other text. */
    static @Nullable Instant future(String text) {
        try {
            return OffsetDateTime.parse(text).toInstant();
        } catch (DateTimeException withoutOffset) {
            return parseLocal(text, true);
        }
    }

    private static @Nullable Instant parseLocal(String text, boolean future) {
        ZonedDateTime now = ZonedDateTime.now(ZoneId.systemDefault());
        try {
            ZonedDateTime today = now.with(LocalTime.parse(text));
            return (today.isAfter(now) == future ? today : today.plusDays(future ? 1 : -1)).toInstant();
        } catch (DateTimeException notATime) {
            // Perhaps it has a date.
        }
        try {
            LocalDateTime local = LocalDateTime.parse(text.replace(' ', 'T'));
            return local.atZone(now.getZone()).toInstant();
        } catch (DateTimeException notLocal) {
            return null;
        }
    }

    /** Formats a time of a response. One in an unknown format is returned as it is. */
    static String local(String time) {
        try {
            return TIME.format(Instant.parse(time).atZone(ZoneId.systemDefault()));
        } catch (DateTimeException otherFormat) {
            return time;
        }
    }

    /** Parses a duration of Go, or a number of days. Returns null for any other text. */
    static @Nullable Duration duration(String text) {
        return text.matches("\\d{1,6}d")
                ? Duration.ofDays(Long.parseLong(text.replace("d", "")))
                : GoDuration.parse(text);
    }

    /** Formats a time as RFC 3339, in whole seconds. */
    static String utc(long epochMs) {
        return Instant.ofEpochMilli(epochMs).truncatedTo(ChronoUnit.SECONDS).toString();
    }
}
