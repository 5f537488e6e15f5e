package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.BaseCommand;
import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.registry.platform.process.Interruption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A command that starts the servers that it measures. */
@Command
abstract class ServersCommand extends BaseCommand implements Callable<Integer> {
    /** Ends the description of an option. */
    static final String DEFAULT = " (default: ${DEFAULT-VALUE})";

    /** Exit code of a process that SIGINT ended. */
    private static final int INTERRUPTED = 130;

    @Option(
            names = "--rollcall",
            paramLabel = "PATH",
            description = "Rollcall's launcher (default: that of this program)")
    private @Nullable Path launcher;

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description =
                    "directory for data, on the disk to measure; it is emptied afterwards (default: a temporary one)")
    private Path parent = Path.of(System.getProperty("java.io.tmpdir"));

    /** Whether the directory, with the servers' logs, is left for the user. */
    boolean keepLogs;

    private final StringBuilder result = new StringBuilder();

    /** Checks the options before anything is created. */
    abstract void validate();

    /** Whether it runs in a network of its own, because its servers need fixed ports or addresses, or listen on all interfaces. */
    boolean isIsolated() {
        return false;
    }

    /** Measures, and prints the result. */
    abstract void run(Path rollcall, Path directory) throws IOException, InterruptedException;

    @Override
    public final Integer call() {
        validate();
        Path rollcall = launcher == null ? findLauncher() : launcher;
        Interruption interruption = new Interruption(Thread.currentThread()::interrupt);
        try {
            return isIsolated() && !Isolation.isActive() ? Isolation.restart() : runInNewDirectory(rollcall);
        } catch (IOException e) {
            throw new CommandException("the benchmark has failed: " + e.getMessage());
        } catch (InterruptedException e) {
            return INTERRUPTED;
        } finally {
            interruption.close();
        }
    }

    private int runInNewDirectory(Path rollcall) throws IOException, InterruptedException {
        Path directory = Directories.create(parent, "rollcall-bench-");
        try {
            run(rollcall, directory);
            out().print(result);
            return 0;
        } finally {
            if (!keepLogs) {
                Directories.delete(directory);
            }
        }
    }

    /** Names the next step on standard error. */
    final void log(String step) {
        err().println(step);
    }

    /** Adds a line to the result, which is printed only if the whole benchmark succeeds. Returns the line. */
    final String addLine(String format, Object... values) {
        String line = String.format(Locale.ROOT, format, values);
        result.append(line).append('\n');
        return line;
    }

    final void addTable(MedianTable table) {
        result.append(table.markdown());
    }

    private static Path findLauncher() {
        return Directories.aboveOwnJar("rollcall")
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> new CommandException("the launcher is not found: name it with --rollcall"));
    }
}
