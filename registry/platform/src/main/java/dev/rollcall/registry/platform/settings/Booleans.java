package dev.rollcall.registry.platform.settings;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Parses the spellings of true and false, in any case. */
public final class Booleans {
    private Booleans() {}

    /** Parses the spellings of Go, which the APIs of etcd and Consul accept; null for any other text. */
    public static @Nullable Boolean parse(String text) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "true", "t", "1" -> true;
            case "false", "f", "0" -> false;
            default -> null;
        };
    }

    /** Also parses the words that people write in files and variables. */
    public static @Nullable Boolean parseSetting(String text) {
        return switch (text.strip().toLowerCase(Locale.ROOT)) {
            case "yes", "y", "on" -> true;
            case "no", "n", "off" -> false;
            default -> parse(text.strip());
        };
    }
}
