package dev.rollcall.agent.cli.run;

import dev.rollcall.registry.platform.runtime.Platform;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A process that gets signals only through this one, and does not outlive it. Thread-safe.
 *
 * <p>It runs in a session of its own, because a terminal sends Ctrl-C to the whole process group. A shell beside it sends the
 * signals, which the JDK cannot. That shell reads them from a pipe, and sends SIGTERM when the pipe ends, also after SIGKILL of
 * this JVM.
 */
final class ChildProcess implements AutoCloseable {
    static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final String WATCHDOG = """
            trap '' HUP INT QUIT TERM
            while read -r signal target; do kill -s "$signal" -- "$target" || kill -s "$signal" "$1"; done
            kill -s TERM -- "-$1" || [ "$signal" = ended ] || kill -s TERM "$1"
            """;

    private static final boolean HAS_SETSID = candidates("setsid").stream().anyMatch(ChildProcess::isProgram);

    private final long pid;
    private final long listedPid;
    private final CompletableFuture<Integer> exit;
    private final OutputStream watchdog;

    /** @param listedPid its id in {@code /proc}, which can belong to an outer pid namespace */
    ChildProcess(long pid, long listedPid, CompletableFuture<Integer> exit) throws IOException {
        this.pid = pid;
        this.listedPid = listedPid;
        this.exit = exit;
        List<String> command = new ArrayList<>(Platform.CURRENT
                .command(Platform.Tool.WATCHDOG)
                .orElseGet(() -> inSession(List.of("/bin/sh", "-c", WATCHDOG, "rollcall-watchdog"))));
        command.add(String.valueOf(pid));
        this.watchdog = new ProcessBuilder(command)
                .redirectOutput(Redirect.DISCARD)
                .redirectError(Redirect.DISCARD)
                .start()
                .getOutputStream();
    }

    static ChildProcess start(ProcessBuilder builder) throws IOException {
        Process process = builder.command(inSession(builder.command())).start();
        try {
            return new ChildProcess(
                    process.pid(), process.pid(), process.onExit().thenApply(Process::exitValue));
        } catch (IOException e) {
            process.destroy();
            throw e;
        }
    }

    private static List<String> inSession(List<String> command) {
        List<String> line = new ArrayList<>(
                Platform.CURRENT.command(Platform.Tool.SESSION).orElse(HAS_SETSID ? List.of("setsid") : List.of()));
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
        return exit;
    }

    boolean isAlive() {
        return !exit.isDone();
    }

    boolean ignores(StopSignal signal) {
        return ProcessStatus.of(listedPid)
                .filter(status -> status.ignores(signal))
                .isPresent();
    }

    /**
     * Sends a signal to the process, or to its group if it has ended. INT always goes to the group, as from a terminal: a shell
     * waits for its command to get it too.
     */
    synchronized void signal(String name) {
        boolean toGroup = name.equals("INT") || !isAlive();
        if (!send(name + (toGroup ? " -" : " ") + pid + "\n")
                && List.of("INT", "QUIT", "TERM").contains(name)) {
            terminate();
        }
    }

    /** Stops what is left of the process group after the process has ended, such as the command of a shell. */
    void stopGroup(StopSignal signal) {
        List<ProcessStatus> left = group();
        if (left.stream().anyMatch(member -> member.ignores(signal))) {
            signal("TERM");
        } else if (!left.isEmpty() && signal != StopSignal.INT) {
            // The whole group has had INT, and many programs skip their cleanup at a second signal.
            signal(signal.name());
        }
    }

    /** Returns whether the process group has ended in time. */
    boolean awaitGroup(Duration timeout) {
        for (long start = System.nanoTime(); !group().isEmpty(); LockSupport.parkNanos(POLL_NANOS)) {
            if (Duration.ofNanos(System.nanoTime() - start).compareTo(timeout) > 0) {
                return false;
            }
        }
        return true;
    }

    private List<ProcessStatus> group() {
        return ProcessStatus.all()
                .filter(status -> status.group() == listedPid && !status.zombie())
                .toList();
    }

    /** Sends SIGTERM to what is left of the process group. */
    @Override
    public synchronized void close() {
        if (!isAlive()) {
            send("ended");
        }
        try {
            watchdog.close();
        } catch (IOException killed) {
            terminate();
        }
    }

    private void terminate() {
        if (isAlive()) {
            ProcessHandle.of(pid).ifPresent(ProcessHandle::destroy);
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
