package dev.rollcall.agent.testing.it.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Reads the trace that {@link FaultyDisk} records: all file system operations in a directory, in order. */
final class DiskTrace {
    private static final int HEADER_BYTES = 17;

    /** Kinds of operations, in the order of {@code disk.c}. */
    enum Kind {
        CREATE,
        WRITE,
        TRUNCATE,
        SYNC_BEGIN,
        SYNC_END,
        UNLINK,
        RENAME,
        MKDIR,
        UNKNOWN
    }

    /**
     * One operation.
     *
     * @param name the file, relative to the directory; empty for the directory itself
     * @param number offset, length or the number of the sync
     * @param data the data written, or the new name
     * @param end end offset of this record in the trace
     */
    record Step(Kind kind, String name, long number, byte[] data, long end) {}

    private DiskTrace() {}

    /** Reads the trace of a process that has exited, without an incomplete last record. */
    static List<Step> read(Path trace) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(trace)).order(ByteOrder.LITTLE_ENDIAN);
        List<Step> steps = new ArrayList<>();
        while (bytes.remaining() >= HEADER_BYTES) {
            Kind kind = Kind.values()[bytes.get() - 1];
            byte[] name = readBytes(bytes, bytes.getInt());
            if (bytes.remaining() < Long.BYTES + Integer.BYTES) {
                break;
            }
            long number = bytes.getLong();
            int length = bytes.getInt();
            if (bytes.remaining() < length) {
                break;
            }
            byte[] data = readBytes(bytes, length);
            if (kind == Kind.UNKNOWN) {
                throw new IOException(
                        new String(name, StandardCharsets.UTF_8) + " was changed by an unsupported operation");
            }
            steps.add(new Step(kind, new String(name, StandardCharsets.UTF_8), number, data, bytes.position()));
        }
        return steps;
    }

    private static byte[] readBytes(ByteBuffer bytes, int length) {
        byte[] taken = new byte[Math.min(length, bytes.remaining())];
        bytes.get(taken);
        return taken;
    }
}
