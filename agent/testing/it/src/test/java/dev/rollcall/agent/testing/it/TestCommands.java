package dev.rollcall.agent.testing.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.cli.Commands;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Runs a command in this JVM, which is fast, or else in the {@link NativeExecutable} under test. */
public final class TestCommands {
    private TestCommands() {}

    /** Returns the exit code. An interrupt ends the command. */
    public static int run(List<String> words, Map<String, String> environment, PrintStream out, PrintStream err) {
        if (!NativeExecutable.UNDER_TEST) {
            return Commands.run(words, environment, out, err);
        }
        List<String> line = new ArrayList<>(AgentProcess.rollcall());
        line.addAll(words);
        ProcessBuilder builder =
                new ProcessBuilder(line).redirectInput(new File("/dev/null")).redirectErrorStream(out.equals(err));
        builder.environment().clear();
        builder.environment().putAll(environment);
        try {
            Process process = builder.start();
            CompletableFuture<Void> copied = CompletableFuture.allOf(
                    copy(words, process.getInputStream(), out), copy(words, process.getErrorStream(), err));
            boolean ended = endsInTime(process);
            process.toHandle().destroyForcibly(); // leaves the streams open
            copied.join();
            assertTrue(ended || Thread.currentThread().isInterrupted(), () -> words + " does not end");
            return process.onExit().join().exitValue();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean endsInTime(Process process) {
        try {
            return process.waitFor(3, TimeUnit.MINUTES);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private static CompletableFuture<Void> copy(List<String> words, InputStream from, PrintStream to) {
        Runnable copy = () -> {
            ByteArrayOutputStream all = new ByteArrayOutputStream();
            byte[] buffer = new byte[8192];
            try (from) {
                for (int count = from.read(buffer); count >= 0; count = from.read(buffer)) {
                    to.write(buffer, 0, count);
                    all.write(buffer, 0, count);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            NativeErrors.scan(words, all.toString(UTF_8));
        };
        return CompletableFuture.runAsync(copy, task -> new Thread(task, "command-output").start());
    }
}
