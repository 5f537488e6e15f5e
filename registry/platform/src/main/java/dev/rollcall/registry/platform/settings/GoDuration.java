package dev.rollcall.registry.platform.settings;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses durations in Go's format, which etcd and Consul use: {@code 500ms}, {@code 10s}, {@code 1h30m}. */
public final class GoDuration {
    private static final Pattern PART = Pattern.compile("(\\d+(?:\\.\\d+)?)(ns|us|µs|ms|s|m|h)");
    private static final Map<String, Long> UNIT_NANOS = Map.of(
            "ns", 1L,
            "us", 1_000L,
            "µs", 1_000L,
            "ms", 1_000_000L,
            "s", 1_000_000_000L,
            "m", 60_000_000_000L,
            "h", 3_600_000_000_000L);
    /** About 100 years, which prevents overflows. */
    private static final BigDecimal MAX_NANOS = BigDecimal.valueOf(36_525L * 24 * 3_600_000_000_000L);

    private GoDuration() {}

    /** Returns the duration; null if the text is malformed, negative or longer than 100 years. */
    public static @Nullable Duration parse(String text) {
        String stripped = text.strip();
        if (stripped.equals("0")) {
            return Duration.ZERO;
        }
        Matcher part = PART.matcher(stripped);
        BigDecimal nanos = BigDecimal.ZERO;
        int end = 0;
        while (part.find() && part.start() == end) {
            long unit = UNIT_NANOS.getOrDefault(part.group(2), 0L);
            nanos = nanos.add(new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(unit)));
            end = part.end();
        }
        boolean valid = end > 0 && end == stripped.length() && nanos.compareTo(MAX_NANOS) <= 0;
        return valid ? Duration.ofNanos(nanos.longValue()) : null;
    }
}
