package dev.rollcall.registry.platform.process;

import java.io.PrintStream;
import java.util.List;
import java.util.function.Supplier;

/** Runs the commands of the program. Found by {@link java.util.ServiceLoader}, so that an agent loads none of them. */
public interface CommandEntry {
    /**
     * Runs a command line and returns the exit code.
     *
     * @param others the commands that the caller runs itself, for help, completion and man pages
     */
    int run(List<String> args, Supplier<List<CommandHelp>> others, PrintStream out, PrintStream err);
}
