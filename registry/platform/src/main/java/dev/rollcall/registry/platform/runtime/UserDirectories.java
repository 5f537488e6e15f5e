package dev.rollcall.registry.platform.runtime;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The directories of the user that runs this process. Source: XDG Base Directory Specification. */
public final class UserDirectories {
    private UserDirectories() {}

    /** Returns Rollcall's directory for what has to outlast a restart; null if the user has no home. */
    public static @Nullable Path state(Map<String, String> environment) {
        return below(environment, "XDG_STATE_HOME", ".local/state");
    }

    /** Returns Rollcall's directory for settings; null if the user has no home. */
    public static @Nullable Path config(Map<String, String> environment) {
        return below(environment, "XDG_CONFIG_HOME", ".config");
    }

    private static @Nullable Path below(Map<String, String> environment, String variable, String inHome) {
        Path given = Path.of(environment.getOrDefault(variable, ""));
        if (given.isAbsolute()) {
            return given.resolve("rollcall");
        }
        Path home = Path.of(environment.getOrDefault("HOME", System.getProperty("user.home", "")));
        return home.isAbsolute() && Files.isDirectory(home)
                ? home.resolve(inHome).resolve("rollcall")
                : null;
    }
}
