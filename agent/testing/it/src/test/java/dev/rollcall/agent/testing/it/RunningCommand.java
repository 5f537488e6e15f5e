package dev.rollcall.agent.testing.it;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A command that the launcher script starts in a session of its own, with its output in files. */
public final class RunningCommand implements AutoCloseable {
    public final Process process;
    private final Path out;
    private final Path err;

    public RunningCommand(Path directory, List<String> words) throws IOException {
        this(directory, List.of(launcher()), words);
    }

    /** @param starter the command line before the words */
    public RunningCommand(Path directory, List<String> starter, List<String> words) throws IOException {
        out = Files.createTempFile(directory, "out", ".log");
        err = Files.createTempFile(directory, "err", ".log");
        // A build in the background of a shell ignores SIGINT and SIGQUIT.
        List<String> line = new ArrayList<>(List.of("env", "--default-signal", "setsid"));
        line.addAll(starter);
        line.addAll(words);
        ProcessBuilder builder = new ProcessBuilder(line)
                .directory(directory.toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile());
        builder.environment().put("LC_ALL", "POSIX");
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        // With this option, the launcher creates no archive for an agent.
        builder.environment().put("ROLLCALL_JAVA_OPTS", "-Xshare:auto -XX:TieredStopAtLevel=1 -XX:+UseSerialGC");
        process = NativeExecutable.start(builder);
    }

    public static String launcher() {
        return NativeExecutable.UNDER_TEST
                ? NativeExecutable.path().toString()
                : AgentProcess.currentJar().resolveSibling("rollcall").toString();
    }

    public String out() {
        return read(out);
    }

    public String err() {
        return read(err);
    }

    /** Returns the empty text for a file that does not exist. */
    public static String read(Path file) {
        try {
            return Files.exists(file) ? Files.readString(file) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends a signal to the process group, as a terminal does. */
    public void signal(String name) throws IOException, InterruptedException {
        Program.run(0, List.of("kill", "-s", name, "--", "-" + process.pid()));
    }

    public int exitCode() throws InterruptedException {
        assertTrue(process.waitFor(60, TimeUnit.SECONDS), this::err);
        return process.exitValue();
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly().onExit().join();
    }
}
