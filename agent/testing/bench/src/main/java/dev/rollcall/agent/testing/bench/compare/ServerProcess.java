package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A server as a child process that can be restarted. It is killed when this process ends. */
final class ServerProcess implements AutoCloseable {
    /** The program of this JVM. */
    static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    private static final int EXIT_TIMEOUT_S = 60;
    private static final int TAIL_CHARS = 2_000;

    private final List<String> command;
    private final Path log;
    private @Nullable Process process;

    ServerProcess(List<String> command, Path log) {
        this.command = command;
        this.log = log;
        Runtime.getRuntime().addShutdownHook(new Thread(this::kill, "kill-" + log.getFileName()));
    }

    void start() {
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        // Settings in the environment of this process are for other agents and members.
        builder.environment().keySet().removeIf(key -> key.matches("ETCD_.*|ROLLCALL_(?!JAVA_OPTS$).*"));
        try {
            process = builder.start();
        } catch (IOException e) {
            throw new CommandException("cannot start " + command.get(0) + ": " + e.getMessage());
        }
    }

    long pid() {
        return process().pid();
    }

    boolean isAlive() {
        return process != null && process.isAlive();
    }

    /** How the process ended; null if it runs. */
    @Nullable
    String exit() {
        return process().isAlive() ? null : "ended with exit code " + process().exitValue();
    }

    /** Throws if the process has ended. */
    void requireAlive() {
        String exit = exit();
        if (exit != null) {
            throw new CommandException(command.get(0) + " " + exit + ":\n" + tail());
        }
    }

    /** Sends SIGKILL and does not wait. */
    void kill() {
        if (process != null) {
            var unused = process.destroyForcibly();
        }
    }

    /** Sends SIGSTOP: the kernel keeps the connections open and accepts new ones, but the process does not respond. */
    void pause() throws InterruptedException {
        signal("STOP");
    }

    /** Sends SIGCONT. */
    void resume() throws InterruptedException {
        signal("CONT");
    }

    void signal(String name) throws InterruptedException {
        outputOf("kill", "kill", "-" + name, Long.toString(pid()));
    }

    /** Runs a load generator to its end, however long that takes, and returns its output. */
    static String run(List<String> command, Path directory) throws IOException, InterruptedException {
        try (ServerProcess generator = new ServerProcess(command, Files.createTempFile(directory, "load-", ".log"))) {
            generator.start();
            if (generator.process().waitFor() != 0) {
                generator.requireAlive();
            }
            return generator.output();
        }
    }

    /** Returns the last number that the group of a pattern matches in the output of a load generator. */
    static double number(String output, String pattern) {
        return Pattern.compile(pattern)
                .matcher(output)
                .results()
                .map(match -> Double.valueOf(match.group(1)))
                .reduce((earlier, later) -> later)
                .orElseThrow(() -> new CommandException("no match of " + pattern + " in:\n" + output));
    }

    /** Runs a short command and returns its output. {@code expected} names the program in the error. */
    static String outputOf(String expected, String... command) throws InterruptedException {
        try {
            Process process = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (process.waitFor(EXIT_TIMEOUT_S, TimeUnit.SECONDS) && process.exitValue() == 0) {
                return output.strip();
            }
        } catch (IOException e) {
            throw new CommandException("cannot run " + expected + ": " + e.getMessage());
        }
        throw new CommandException("'" + String.join(" ", command) + "' failed: is it " + expected + "?");
    }

    /** Sends SIGTERM and waits for the end. */
    void terminate() throws InterruptedException {
        process().destroy();
        awaitExit();
    }

    void awaitExit() throws InterruptedException {
        if (!process().waitFor(EXIT_TIMEOUT_S, TimeUnit.SECONDS)) {
            throw new CommandException(command.get(0) + " does not end; its log: " + log);
        }
    }

    private Process process() {
        return Objects.requireNonNull(process, "not started");
    }

    /** The end of the log. */
    String tail() {
        String all = output();
        return all.substring(Math.max(0, all.length() - TAIL_CHARS));
    }

    String output() {
        try {
            return Files.readString(log, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return "cannot read the log " + log;
        }
    }

    @Override
    public void close() {
        if (process != null) {
            kill();
            process.onExit().orTimeout(EXIT_TIMEOUT_S, TimeUnit.SECONDS).join();
        }
    }
}
