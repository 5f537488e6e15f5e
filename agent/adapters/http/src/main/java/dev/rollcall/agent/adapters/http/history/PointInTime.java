package dev.rollcall.agent.adapters.http.history;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses the times of requests: a duration before now, RFC 3339, or milliseconds since 1970. */
final class PointInTime {
    private static final Pattern DURATION = Pattern.compile("(?:(\\d+)d)?(?:(\\d+)h)?(?:(\\d+)m)?(?:(\\d+)s)?");
    private static final Pattern MILLISECONDS = Pattern.compile("\\d+");
    private static final int MAX_LENGTH = 40;

    private PointInTime() {}

    /** Returns milliseconds since 1970; null if the text is not a time. */
    static @Nullable Long parseMs(String text, Instant now) {
        if (text.isEmpty() || text.length() > MAX_LENGTH) {
            return null;
        }
        try {
            Matcher duration = DURATION.matcher(text);
            if (duration.matches()) {
                return now.minus(Duration.ofDays(number(duration.group(1)))
                                .plusHours(number(duration.group(2)))
                                .plusMinutes(number(duration.group(3)))
                                .plusSeconds(number(duration.group(4))))
                        .toEpochMilli();
            }
            return MILLISECONDS.matcher(text).matches()
                    ? Long.parseLong(text)
                    // A '+' that is not encoded in a URL arrives as a space.
                    : OffsetDateTime.parse(text.replace(' ', '+')).toInstant().toEpochMilli();
        } catch (DateTimeException | ArithmeticException | NumberFormatException invalid) {
            return null;
        }
    }

    private static long number(@Nullable String digits) {
        return digits == null ? 0 : Long.parseLong(digits);
    }
}
