package dev.rollcall.registry.platform.settings;

import java.util.HashMap;
import java.util.Map;

/** Removes what an env file from Windows leaves in variables and arguments. */
public final class EnvFile {
    private static final String MARK = "\uFEFF";

    private EnvFile() {}

    /** Removes the byte order mark from the first name, and the carriage return from each value. */
    public static Map<String, String> variables(Map<String, String> environment) {
        Map<String, String> clean = new HashMap<>();
        environment.forEach((name, value) -> {
            if (name.startsWith(MARK)) {
                clean.putIfAbsent(name.substring(1), withoutReturn(value));
            } else {
                clean.put(name, withoutReturn(value));
            }
        });
        return clean;
    }

    /** Removes the carriage return from the end of a value that was a line in a file from Windows. */
    public static String withoutReturn(String value) {
        return value.endsWith("\r") ? value.substring(0, value.length() - 1) : value;
    }
}
