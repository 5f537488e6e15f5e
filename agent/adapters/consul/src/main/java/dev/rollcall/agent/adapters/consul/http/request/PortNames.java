package dev.rollcall.agent.adapters.consul.http.request;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/** The names of TCP ports in {@code /etc/services}, which Go accepts in place of numbers. */
public final class PortNames {
    private static final Pattern NAMED = Pattern.compile("(?<=:)[A-Za-z][\\w-]*(?=/|$)");
    private static final Map<String, String> PORTS = read();

    private PortNames() {}

    /** Turns {@code host:ssh} into {@code host:22}. An unknown name stays. */
    public static String resolve(String target) {
        return NAMED.matcher(target)
                .replaceFirst(name -> PORTS.getOrDefault(name.group().toLowerCase(Locale.ROOT), name.group()));
    }

    private static Map<String, String> read() {
        Map<String, String> ports = new HashMap<>(Map.of("ssh", "22", "http", "80", "https", "443"));
        try {
            for (String line : Files.readAllLines(Path.of("/etc/services"), StandardCharsets.ISO_8859_1)) {
                String[] words = line.replaceFirst("#.*", "").split("\\s+", -1);
                if (words.length > 1 && words[1].matches("\\d+/tcp")) {
                    List.of(words).forEach(name -> ports.putIfAbsent(name, words[1].replace("/tcp", "")));
                }
            }
        } catch (IOException missing) {
            // Small container images have no such file.
        }
        return ports;
    }
}
