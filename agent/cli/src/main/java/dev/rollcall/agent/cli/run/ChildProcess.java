package dev.rollcall.agent.cli.run;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A process that gets signals only through this one, and does not outlive it. Thread-safe.
 *
 * <p>It runs in a session of its own, because a terminal sends Ctrl-C to the whole process group. A shell beside it sends the
 * signals, which the JDK cannot. That shell reads them from a pipe, and sends SIGTERM when the pipe ends, also after SIGKILL of
 * this JVM.
 */
final class ChildProcess implements AutoCloseable {
    private static final String WATCHDOG = """
            trap '' HUP INT TERM
            while read -r signal target; do kill -s "$signal" -- "$target" || kill -s "$signal" "$1"; done
            kill -s TERM -- "-$1" || [ "$signal" = ended ] || kill -s TERM "$1"
            """;

    private static final boolean HAS_SETSID = candidates("setsid").stream().anyMatch(ChildProcess::isProgram);

    private final Process process;
    private final OutputStream watchdog;

    private ChildProcess(Process process, OutputStream watchdog) {
        this.process = process;
        this.watchdog = watchdog;
    }

    static ChildProcess start(ProcessBuilder builder) throws IOException {
        Process process = builder.command(inSession(builder.command())).start();
        try {
            Process shell = new ProcessBuilder(
                            inSession(List.of("/bin/sh", "-c", WATCHDOG, "rollcall-watchdog", "" + process.pid())))
                    .redirectOutput(Redirect.DISCARD)
                    .redirectError(Redirect.DISCARD)
                    .start();
            return new ChildProcess(process, shell.getOutputStream());
        } catch (IOException e) {
            process.destroy();
            throw e;
        }
    }

    private static List<String> inSession(List<String> command) {
        List<String> line = new ArrayList<>(HAS_SETSID ? List.of("setsid") : List.of());
        line.addAll(command);
        return line;
    }

    /** Returns the files that the name of a program can mean. */
    static List<Path> candidates(String program) {
        String path = program.contains("/") ? "" : System.getenv().getOrDefault("PATH", "/bin:/usr/bin");
        return Arrays.stream(path.split(File.pathSeparator, -1))
                .map(directory -> Path.of(directory).resolve(program))
                .toList();
    }

    static boolean isProgram(Path file) {
        return Files.isRegularFile(file) && Files.isExecutable(file);
    }

    /** Completes with the exit code, which is 128 + n after signal n. */
    CompletableFuture<Integer> exit() {
        return process.onExit().thenApply(Process::exitValue);
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Sends a signal. INT goes to the process group, as from a terminal: a shell waits for its command to get it too. */
    synchronized void signal(String name) {
        if (process.isAlive() && !send(name + (name.equals("INT") ? " -" : " ") + process.pid() + "\n")) {
            if (name.equals("INT") || name.equals("TERM")) {
                process.destroy();
            }
        }
    }

    /** Sends SIGTERM to what is left of the process group. */
    @Override
    public synchronized void close() {
        if (!process.isAlive()) {
            send("ended");
        }
        try {
            watchdog.close();
        } catch (IOException killed) {
            process.destroy();
        }
    }

    private boolean send(String text) {
        try {
            watchdog.write(text.getBytes(StandardCharsets.US_ASCII));
            watchdog.flush();
            return true;
        } catch (IOException killed) {
            return false;
        }
    }
}
