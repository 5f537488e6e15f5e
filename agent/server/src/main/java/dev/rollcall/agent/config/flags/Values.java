package dev.rollcall.agent.config.flags;

import dev.rollcall.agent.base.Booleans;
import dev.rollcall.agent.base.ConfigException;
import dev.rollcall.agent.base.GoDuration;
import dev.rollcall.agent.base.HttpUrl;
import dev.rollcall.agent.base.WatchedFile;
import dev.rollcall.agent.config.UnixSocketUrl;
import dev.rollcall.net.text.TextFile;
import dev.rollcall.registry.check.CaCertificates;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses the values of flags and files. Error messages name the expected format. */
final class Values {
    private static final String UNIX = "unix://";
    private static final String UNIX_TLS = "unixs://";
    /** Size of {@code sun_path} on Linux without the terminating zero. */
    private static final int MAX_SOCKET_PATH_BYTES = 107;

    private static final int MAX_CA_FILE_MIB = 16;

    /** Templates such as Helm's write large numbers with an exponent, and exports write 8080.0. */
    private static final Pattern FLOATING = Pattern.compile("\\d(\\.\\d{1,20})?[eE]\\+?\\d{1,2}|\\d{1,20}\\.0");

    private Values() {}

    /** Parses an integer from {@code min} to {@code max}. */
    static long number(String text, long min, long max) throws ConfigException {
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
    static Duration duration(String text) throws ConfigException {
        Duration duration = GoDuration.parse(text);
        if (duration == null) {
            throw new ConfigException("'" + text + "' is not a time with a unit such as 500ms, 10s or 5m");
        }
        return duration;
    }

    /** Parses milliseconds as in etcd: a number, or a duration with its unit. */
    static long milliseconds(String text, long min, long max) throws ConfigException {
        boolean bare = text.strip().chars().allMatch(Character::isDigit);
        return bare
                ? number(text, min, max)
                : number(Long.toString(duration(text).toMillis()), min, max);
    }

    /** Parses a duration of whole seconds; a number without a unit means seconds. */
    static int seconds(String text) throws ConfigException {
        boolean bare = !text.isBlank() && text.strip().chars().allMatch(Character::isDigit);
        Duration duration = bare ? Duration.ofSeconds(number(text, 0, Integer.MAX_VALUE)) : duration(text);
        if (!duration.equals(Duration.ofSeconds(duration.toSeconds())) || duration.toSeconds() > Integer.MAX_VALUE) {
            throw new ConfigException("'" + text + "' is not a whole number of seconds such as 10s");
        }
        return (int) duration.toSeconds();
    }

    /** Splits a comma-separated list and drops empty elements. */
    static List<String> list(String text) {
        List<String> values = new ArrayList<>();
        for (String value : text.split(",", -1)) {
            if (!value.isBlank()) {
                values.add(value.strip());
            }
        }
        return values;
    }

    /** Parses a comma-separated list of at least one URL. */
    static List<HttpUrl> urls(String text) throws ConfigException {
        List<HttpUrl> urls = new ArrayList<>();
        for (String url : list(text)) {
            urls.add(HttpUrl.parse(url));
        }
        if (urls.isEmpty()) {
            throw new ConfigException("no URL given: expected http://host:port");
        }
        return List.copyOf(urls);
    }

    static boolean isUnix(String url) {
        return url.startsWith(UNIX) || url.startsWith(UNIX_TLS);
    }

    /**
     * The {@code unix://} and {@code unixs://} URLs in a comma-separated list. As in etcd, the path is everything after the
     * two slashes.
     */
    static List<UnixSocketUrl> unixSockets(String text) throws ConfigException {
        List<UnixSocketUrl> sockets = new ArrayList<>();
        for (String url : list(text)) {
            if (isUnix(url)) {
                boolean tls = url.startsWith(UNIX_TLS);
                String path = url.substring((tls ? UNIX_TLS : UNIX).length());
                if (path.isEmpty() || path.getBytes(StandardCharsets.UTF_8).length > MAX_SOCKET_PATH_BYTES) {
                    throw new ConfigException(
                            "'" + url + "' needs a path of at most " + MAX_SOCKET_PATH_BYTES + " bytes");
                }
                sockets.add(new UnixSocketUrl(path, tls));
            }
        }
        return sockets;
    }

    /** Parses {@code host:port}, which may have a scheme; returns it without {@code http://}. */
    static String endpoint(String text) throws ConfigException {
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
    static String word(String text, String... words) throws ConfigException {
        for (String word : words) {
            if (word.equalsIgnoreCase(text.strip())) {
                return word;
            }
        }
        throw new ConfigException("'" + text + "' is not one of " + String.join(", ", words));
    }

    /** Parses a boolean in any of its usual spellings. */
    static boolean bool(String text) throws ConfigException {
        if (Booleans.parseSetting(text) == null) {
            throw new ConfigException("'" + text + "' is neither true nor false");
        }
        return !isFalse(text);
    }

    static boolean isFalse(String text) {
        return Boolean.FALSE.equals(Booleans.parseSetting(text));
    }

    /** Reads a text file that takes effect only at the start, and adds it to the files whose changes are logged. */
    static String fileOfStart(Settings.Setting name, List<WatchedFile<?>> files) throws ConfigException {
        WatchedFile<String> file = new WatchedFile<>(name.origin(), Path.of(name.value()), new WatchedFile.Parser<>() {
            private boolean started;

            @Override
            public String parse(Path path, byte[] content) throws IOException {
                if (started) {
                    throw new IOException(path + " has changed: restart the agent to apply it");
                }
                started = true;
                return TextFile.decode(path, content);
            }
        });
        try {
            file.load();
        } catch (IOException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        }
        files.add(file);
        return file.value();
    }

    /** Requires the name of a PEM file that contains at least one certificate. */
    static String caFile(String name) throws ConfigException {
        byte[] content;
        try {
            content = TextFile.bytes(Path.of(name), MAX_CA_FILE_MIB);
        } catch (IOException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        }
        try {
            CaCertificates.require(TextFile.pem(content));
            return name;
        } catch (IOException | CertificateException e) {
            throw new ConfigException(name + " is not a file of CA certificates: " + e.getMessage());
        }
    }

    /** Parses {@code key=value}. */
    static Map.Entry<String, String> pair(String text) throws ConfigException {
        int equals = text.indexOf('=');
        if (equals < 1) {
            throw new ConfigException("'" + text + "' is not of the form key=value");
        }
        return Map.entry(text.substring(0, equals), text.substring(equals + 1));
    }

    /** Parser of a setting's value. */
    interface Reader<T> {
        T read(String text) throws ConfigException;
    }

    /** Parses a setting, or returns the default if it is not set. Errors name the flag or variable. */
    static <T> T read(Settings.@Nullable Setting setting, T defaultValue, Reader<T> reader) throws ConfigException {
        if (setting == null) {
            return defaultValue;
        }
        try {
            return reader.read(setting.value());
        } catch (ConfigException e) {
            throw setting.wrong(e.line());
        }
    }
}
