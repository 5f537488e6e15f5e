package dev.rollcall.examples.demo;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A process started by the demo, with its output in a log file. */
final class DemoProcess {

    final String name;
    final Path log;
    private final Process process;
    private volatile boolean paused;

    /** Starts a command in a directory, and appends its output to a log file there. */
    DemoProcess(String name, List<String> command, Path directory) {
        this.name = name;
        this.log = directory.resolve(name + ".log");
        ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
        // The user's variables could name the data directory or the members of a real cluster.
        builder.environment().keySet().removeIf(variable -> variable.matches("(ROLLCALL|ETCD|ETCDCTL)_.*"));
        try {
            this.process = builder.redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start " + name, e);
        }
    }

    /** Returns the lines that the process has printed. */
    List<String> output() {
        try {
            return Files.readAllLines(log);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + log, e);
        }
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the exit code; the process must have exited. */
    int exitCode() {
        return process.exitValue();
    }

    boolean isPaused() {
        return paused;
    }

    /** Sends SIGSTOP: the process does nothing until {@link #resume}, but its connections stay open. */
    void pause() {
        paused = true;
        signal("STOP");
    }

    /** Sends SIGCONT. */
    void resume() {
        signal("CONT");
        paused = false;
    }

    /** Sends a signal for which Java has no method. */
    private void signal(String signal) {
        try {
            // The shell's own kill command, because a small system may have no other.
            ProcessBuilder kill = new ProcessBuilder("sh", "-c", "kill -" + signal + " " + process.pid());
            if (kill.inheritIO().start().onExit().join().exitValue() != 0) {
                throw new StepRunner.DemoFailedException("cannot send SIG" + signal + " to " + name);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot send SIG" + signal + " to " + name, e);
        }
    }

    /** Sends SIGTERM, which lets the process shut down gracefully. */
    void terminate() {
        process.destroy();
    }

    /** Sends SIGKILL. */
    void kill() {
        process.destroyForcibly();
    }

    /** Waits for the process to exit, at most for the timeout. */
    void awaitExit(long timeoutMs) {
        process.onExit()
                .completeOnTimeout(process, timeoutMs, TimeUnit.MILLISECONDS)
                .join();
    }
}
