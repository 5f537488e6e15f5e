package dev.rollcall.agent.cli.run;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** What the launcher script passes to commands that start programs. */
public final class Launcher {
    /** The script changes these variables, and passes the values of its caller as properties. */
    private static final List<String> LOCALE = List.of("LC_ALL", "LC_CTYPE", "LC_MESSAGES");

    private Launcher() {}

    /** Returns a builder for a program of the user, with the standard streams and the locale that this command was given. */
    public static ProcessBuilder program(List<String> command) {
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
        Map<String, String> environment = builder.environment();
        for (String name : LOCALE) {
            String given = System.getProperty("rollcall." + name);
            if (given != null && given.isEmpty()) {
                environment.remove(name);
            } else if (given != null) {
                environment.put(name, given);
            }
        }
        return builder;
    }

    /** Returns the command that starts Rollcall in the same way as this process. */
    static List<String> rollcall() {
        String script = System.getProperty("rollcall.launcher");
        return script != null
                ? List.of(script)
                : List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-jar",
                        System.getProperty("java.class.path"));
    }
}
