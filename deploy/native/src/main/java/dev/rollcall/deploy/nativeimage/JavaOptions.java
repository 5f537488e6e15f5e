package dev.rollcall.deploy.nativeimage;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The content of {@value #VARIABLE}. The command line has no such options: they would be taken from values and from the program of
 * {@code run}.
 *
 * @param sizes in bytes, by the text before the number
 * @param unsupported the names of options that only a JVM has
 */
record JavaOptions(
        Map<String, String> properties, Map<String, Long> sizes, boolean logsCollections, List<String> unsupported) {
    static final String VARIABLE = "ROLLCALL_JAVA_OPTS";
    static final String MAX_HEAP = "-Xmx";
    static final String MIN_HEAP = "-Xms";
    static final String YOUNG = "-Xmn";
    static final String DIRECT = "-XX:MaxDirectMemorySize=";
    static final String MEMORY = "-XX:MaxRAM=";

    /** Such a file can name any class. */
    private static final String LOGBACK_FILE = "-Dlogback.configurationFile";

    /** @throws IllegalArgumentException for an invalid size */
    static JavaOptions parse(String text) {
        Map<String, String> properties = new HashMap<>();
        Map<String, Long> sizes = new HashMap<>();
        List<String> unsupported = new ArrayList<>();
        boolean logsCollections = false;
        for (String option : text.split("\\s+", -1)) {
            Optional<String> size = Stream.of(MAX_HEAP, MIN_HEAP, YOUNG, DIRECT, MEMORY)
                    .filter(option::startsWith)
                    .findFirst();
            String[] parts = option.split("=", 2);
            if (size.isPresent()) {
                sizes.put(size.get(), bytes(size.get(), option));
            } else if (option.startsWith("-D") && parts[0].length() > 2 && !parts[0].equals(LOGBACK_FILE)) {
                properties.put(parts[0].substring(2), parts.length > 1 ? parts[1] : "");
            } else if (option.equals("-verbose:gc")) {
                logsCollections = true;
            } else if (!option.isEmpty()) {
                unsupported.add(parts[0]);
            }
        }
        return new JavaOptions(properties, sizes, logsCollections, unsupported);
    }

    private static long bytes(String name, String option) {
        Matcher size = Pattern.compile("(\\d{1,13})([kmg]?)")
                .matcher(option.substring(name.length()).toLowerCase(Locale.ROOT));
        double bytes = size.matches()
                ? Long.parseLong(size.group(1))
                        * Math.pow(1024, List.of("", "k", "m", "g").indexOf(size.group(2)))
                : 0;
        if (bytes < 1 << 20 || bytes > 1L << 40) {
            throw new IllegalArgumentException(
                    VARIABLE + ": " + option + " is no size from 1m to 1024g: write, for example, " + name + "64m");
        }
        return (long) bytes;
    }

    long size(String name, long otherwise) {
        return sizes.getOrDefault(name, otherwise);
    }
}
