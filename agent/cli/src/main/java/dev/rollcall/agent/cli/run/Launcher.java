package dev.rollcall.agent.cli.run;

import dev.rollcall.registry.platform.runtime.CallerEnvironment;
import dev.rollcall.registry.platform.runtime.Platform;
import java.nio.file.Path;
import java.util.List;

/** What the launcher script passes to commands that start programs. */
public final class Launcher {
    /** The property with the process id of a {@link HeldProgram}. */
    static final String HELD_PROGRAM = "rollcall.program";

    private Launcher() {}

    /** Returns a builder for a program of the user, with the standard streams and the environment that this command was given. */
    public static ProcessBuilder program(List<String> command) {
        return CallerEnvironment.restore(new ProcessBuilder(command).inheritIO());
    }

    /** Returns the process that the user has started: the script if it stays, otherwise this JVM. */
    public static ProcessHandle process() {
        ProcessHandle jvm = ProcessHandle.current();
        return System.getProperty(HELD_PROGRAM) == null ? jvm : jvm.parent().orElse(jvm);
    }

    /** Returns the command that starts Rollcall in the same way as this process. */
    static List<String> rollcall() {
        return Platform.CURRENT.command(Platform.Tool.ROLLCALL).orElseGet(Launcher::onJvm);
    }

    private static List<String> onJvm() {
        String script = System.getProperty("rollcall.launcher");
        return script != null
                ? List.of(script)
                : List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-jar",
                        System.getProperty("java.class.path"));
    }
}
