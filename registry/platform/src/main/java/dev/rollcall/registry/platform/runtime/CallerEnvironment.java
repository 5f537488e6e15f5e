package dev.rollcall.registry.platform.runtime;

import java.util.HashMap;
import java.util.Map;

/** The environment that the user gave to the launcher script, which saves it with {@code lib/environment.sh}. */
public final class CallerEnvironment {
    private static final String PREFIX = "_env_";

    private CallerEnvironment() {}

    /** Gives that environment to a new process. Without the launcher, the process keeps the environment of this one. */
    public static ProcessBuilder restore(ProcessBuilder builder) {
        if (System.getenv().getOrDefault(PREFIX + "count", "").isEmpty()) {
            return builder;
        }
        Map<String, String> missing = new HashMap<>();
        System.getenv().forEach((name, entry) -> {
            int equals = entry.indexOf('=');
            if (name.startsWith(PREFIX) && equals > 0) {
                missing.put(entry.substring(0, equals), entry.substring(equals + 1));
            }
        });
        // Unchanged variables are not set again, so they keep bytes that the JVM cannot decode.
        builder.environment().entrySet().removeIf(variable -> !missing.remove(variable.getKey(), variable.getValue()));
        builder.environment().putAll(missing);
        return builder;
    }
}
