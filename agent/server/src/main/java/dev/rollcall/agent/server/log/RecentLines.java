package dev.rollcall.agent.server.log;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;

/** The latest lines of the log in memory, for support bundles. Thread-safe. */
final class RecentLines {
    /** Maximum size of all lines. */
    static final int MAX_BYTES = 128 << 10;

    private final Deque<byte[]> lines = new ArrayDeque<>();
    private int bytes;

    synchronized void add(byte[] line) {
        lines.add(line);
        bytes += line.length;
        while (bytes > MAX_BYTES) {
            bytes -= lines.remove().length;
        }
    }

    synchronized String text() {
        ByteArrayOutputStream all = new ByteArrayOutputStream(bytes);
        lines.forEach(all::writeBytes);
        return all.toString(StandardCharsets.UTF_8);
    }
}
