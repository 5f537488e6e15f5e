package dev.rollcall.registry.platform.settings;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Parses the values of flags and files. Error messages name the expected format. */
public final class Values {
    /** Separates the items of a list, with the blanks that people type. */
    public static final String COMMA = "\\s*,\\s*";

    /** Several plain words, several pairs, or several URLs. A comma in the value of a single pair is common in Traefik's tags. */
    private static final Pattern LIKE_A_LIST = Pattern.compile("^[^=:]*,|^[^:]*,\\s*[\\w.-]+=|,\\s*\\w+://");

    /** Templates such as Helm's write large numbers with an exponent, and exports write 8080.0. */
    private static final Pattern FLOATING = Pattern.compile("\\d(\\.\\d{1,20})?[eE]\\+?\\d{1,2}|\\d{1,20}\\.0");

    private Values() {}

    /** Warns if a value of a repeated flag looks like a list. Such values can contain commas, and secrets. */
    public static void warnOfLists(String flag, Collection<String> values, Consumer<String> warnings) {
        if (values.stream().anyMatch(LIKE_A_LIST.asPredicate())) {
            warnings.accept(
                    flag + ": a comma is part of the value, and separates nothing: repeat " + flag + " for each value");
        }
    }

    /** Parses an integer from {@code min} to {@code max}. */
    public static long number(String text, long min, long max) throws ConfigException {
        try {
            String digits = text.strip();
            long value = FLOATING.matcher(digits).matches()
                    ? new BigDecimal(digits).longValueExact()
                    : Long.parseLong(digits);
            if (value >= min && value <= max) {
                return value;
            }
        } catch (NumberFormatException | ArithmeticException e) {
            // Reported below, like a number that is out of range.
        }
        throw new ConfigException("'" + text + "' is not a whole number from " + min + " to " + max);
    }

    /** Parses a duration in Go's format: {@code 500ms}, {@code 10s}, {@code 1h30m}. */
    public static Duration duration(String text) throws ConfigException {
        Duration duration = GoDuration.parse(text);
        if (duration == null) {
            throw new ConfigException("'" + text + "' is not a time with a unit such as 500ms, 10s or 5m");
        }
        return duration;
    }

    /** Parses milliseconds as in etcd: a number, or a duration with its unit. */
    public static long milliseconds(String text, long min, long max) throws ConfigException {
        boolean bare = text.strip().chars().allMatch(Character::isDigit);
        return number(bare ? text : Long.toString(duration(text).toMillis()), min, max);
    }

    /** Parses a duration of whole seconds; a number without a unit means seconds. */
    public static int seconds(String text) throws ConfigException {
        boolean bare = !text.isBlank() && text.strip().chars().allMatch(Character::isDigit);
        Duration duration = bare ? Duration.ofSeconds(number(text, 0, Integer.MAX_VALUE)) : duration(text);
        if (!duration.equals(Duration.ofSeconds(duration.toSeconds())) || duration.toSeconds() > Integer.MAX_VALUE) {
            throw new ConfigException("'" + text + "' is not a whole number of seconds such as 10s");
        }
        return (int) duration.toSeconds();
    }

    /** Splits a comma-separated list and drops empty elements. */
    public static List<String> list(String text) {
        return Arrays.stream(text.split(",", -1))
                .map(String::strip)
                .filter(value -> !value.isEmpty())
                .toList();
    }

    /** Parses a comma-separated list of at least one URL. */
    public static List<HttpUrl> urls(String text) throws ConfigException {
        List<HttpUrl> urls = new ArrayList<>();
        for (String url : list(text)) {
            urls.add(HttpUrl.parse(url));
        }
        if (urls.isEmpty()) {
            throw new ConfigException("no URL given: expected http://host:port");
        }
        return List.copyOf(urls);
    }

    /** Parses {@code host:port}, which may have a scheme; returns it without {@code http://}. */
    public static String endpoint(String text) throws ConfigException {
        HttpUrl url;
        try {
            url = HttpUrl.parse(text.contains("://") ? text : "http://" + text);
        } catch (ConfigException e) {
            throw new ConfigException("'" + text + "' is not of the form host:port");
        }
        if (url.port() == 0) {
            throw new ConfigException("'" + text + "' needs a port from 1 to 65535");
        }
        return url.tls() ? url.toString() : url.authority();
    }

    /** Requires one of these words, in any case. */
    public static String word(String text, String... words) throws ConfigException {
        for (String word : words) {
            if (word.equalsIgnoreCase(text.strip())) {
                return word;
            }
        }
        throw new ConfigException("'" + text + "' is not one of " + String.join(", ", words));
    }

    /** Parses a boolean in any of its usual spellings. */
    public static boolean bool(String text) throws ConfigException {
        if (Booleans.parseSetting(text) == null) {
            throw new ConfigException("'" + text + "' is neither true nor false");
        }
        return !isFalse(text);
    }

    public static boolean isFalse(String text) {
        return Boolean.FALSE.equals(Booleans.parseSetting(text));
    }

    /** Parses {@code key=value}. */
    public static Map.Entry<String, String> pair(String text) throws ConfigException {
        int equals = text.indexOf('=');
        if (equals < 1) {
            throw new ConfigException("'" + text + "' is not of the form key=value");
        }
        return Map.entry(text.substring(0, equals), text.substring(equals + 1));
    }

    /** Parser of a setting's value. */
    public interface Reader<T> {
        T read(String text) throws ConfigException;
    }
}
