package dev.rollcall.agent.bench.compare;

import dev.rollcall.agent.base.Interruption;
import dev.rollcall.agent.cli.BaseCommand;
import dev.rollcall.agent.cli.CommandException;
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

    /** The launcher is at most so many directories above the jar of this class. */
    private static final int MAX_LEVELS = 4;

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

    /** Measures, and prints the result. */
    abstract void run(Path rollcall, Path directory) throws IOException, InterruptedException;

    @Override
    public final Integer call() {
        validate();
        Path rollcall = launcher == null ? findLauncher() : launcher;
        Path directory = Directories.create(parent, "rollcall-bench-");
        Interruption interruption = new Interruption(Thread.currentThread()::interrupt);
        try {
            run(rollcall, directory);
            out().print(result);
            return 0;
        } catch (IOException e) {
            throw new CommandException("the benchmark has failed: " + e.getMessage());
        } catch (InterruptedException e) {
            return INTERRUPTED;
        } finally {
            if (!keepLogs) {
                Directories.delete(directory);
            }
            interruption.close();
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

    /** Searches the directory of this program's jar and those above. */
    private static Path findLauncher() {
        Path directory = Directories.ownJar();
        for (int level = 0; level < MAX_LEVELS && directory.getParent() != null; level++) {
            directory = directory.getParent();
            Path script = directory.resolve("rollcall");
            if (Files.isRegularFile(script) && Files.isExecutable(script)) {
                return script;
            }
        }
        throw new CommandException("the launcher is not found: name it with --rollcall");
    }
}
