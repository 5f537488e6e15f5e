package dev.rollcall.agent.storeclient;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/** Reads the output of a process ahead of the test. A program whose pipe is full would hang at its next log line. */
final class OutputLines {
    /** An empty element marks the end. */
    private final BlockingQueue<Optional<String>> lines = new LinkedBlockingQueue<>();

    OutputLines(BufferedReader source) {
        Thread reader = new Thread(() -> drain(source), "program-output");
        reader.setDaemon(true);
        reader.start();
    }

    private void drain(BufferedReader source) {
        try {
            for (String line = source.readLine(); line != null; line = source.readLine()) {
                lines.add(Optional.of(line));
            }
        } catch (IOException e) {
            lines.add(Optional.of("cannot read the rest of the output: " + e));
        } finally {
            lines.add(Optional.empty());
        }
    }

    /** Waits for the next line, and returns null at the end. */
    @Nullable
    String readLine() throws InterruptedIOException {
        try {
            Optional<String> line = lines.take();
            if (line.isEmpty()) {
                lines.add(line);
            }
            return line.orElse(null);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for output");
        }
    }
}
