package dev.rollcall.storage.sqlite;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;

/** Checks by its first bytes and its size that a file is a complete snapshot, and otherwise says what the file is. */
final class SnapshotHeader {
    private static final int BLOCK_BYTES = 512;
    private static final String SQLITE = "SQLite format 3\0";

    // Offsets in the header of an SQLite file.
    private static final int CHANGES_AT = 24;
    private static final int PAGES_AT = 28;
    private static final int USER_VERSION_AT = 60;
    private static final int APPLICATION_AT = 68;
    private static final int PAGES_VALID_FOR_AT = 92;

    private SnapshotHeader() {}

    /**
     * Returns the size of the state in a snapshot, without the hash.
     *
     * @throws IOException if the file cannot be read or is no complete snapshot
     */
    static long stateBytes(Path path) throws IOException {
        long size = Files.size(path);
        if (!Files.isRegularFile(path)) {
            throw new IOException(path + (Files.isDirectory(path) ? " is a directory" : " is a pipe or device")
                    + ": name a file that 'rollcall snapshot save' or 'etcdctl snapshot save' has written");
        }
        byte[] head;
        try (InputStream in = Files.newInputStream(path)) {
            head = in.readNBytes(BLOCK_BYTES);
        }
        if (!has(head, 0, SQLITE)) {
            throw other(path, describe(path, head));
        }
        if (head.length < BLOCK_BYTES) {
            throw truncated(path, size + " bytes");
        }
        ByteBuffer header = ByteBuffer.wrap(head);
        checkFormat(path, header);
        long expected = Integer.toUnsignedLong(header.getInt(PAGES_AT)) * StateFile.FORMAT.pageSizeBytes();
        if (header.getInt(CHANGES_AT) != header.getInt(PAGES_VALID_FOR_AT)) {
            expected = size - size % BLOCK_BYTES;
        }
        long withHash = expected + SavedSnapshot.HASH_BYTES;
        if (size < withHash && size != expected) {
            throw truncated(path, size + " of " + withHash + " bytes");
        }
        long trailerBytes = size % BLOCK_BYTES;
        if (trailerBytes != 0 && trailerBytes != SavedSnapshot.HASH_BYTES) {
            throw new IOException(path + " is damaged: it has " + size + " bytes, more than the " + withHash
                    + " of the snapshot in it; use another copy");
        }
        return size - trailerBytes;
    }

    private static void checkFormat(Path path, ByteBuffer header) throws IOException {
        int application = header.getInt(APPLICATION_AT);
        if (application == LogFile.FORMAT.applicationId()) {
            throw other(path, "is the Raft log of a member");
        }
        if (application != StateFile.FORMAT.applicationId()) {
            throw other(path, "is an SQLite database of another program");
        }
        if (header.getInt(USER_VERSION_AT) > StateFile.FORMAT.version()) {
            throw new IOException(path + " has format " + header.getInt(USER_VERSION_AT)
                    + ", this version knows formats up to " + StateFile.FORMAT.version() + ": use a newer version");
        }
    }

    private static String describe(Path path, byte[] head) {
        if (head.length == 0) {
            return "is empty";
        }
        if (has(head, 0, "\037\213")) {
            return isOfConsul(path)
                    ? "is a snapshot of Consul (restore it with Consul, and copy its keys with 'rollcall import consul')"
                    : "is compressed with gzip (unpack it)";
        }
        if (has(head, 0, "(\265/\375") || has(head, 0, "\3757zXZ") || has(head, 0, "BZh") || has(head, 0, "PK\3\4")) {
            return "is compressed with zstd, xz, bzip2 or zip (unpack it)";
        }
        if (has(head, 257, "ustar")) {
            return "is a tar archive (unpack it)";
        }
        if (Arrays.equals(head, new byte[head.length])) {
            return "begins with zeros";
        }
        boolean text = has(head, 0, "\377\376")
                || IntStream.range(0, head.length)
                        .noneMatch(i -> head[i] >= 0 && head[i] < ' ' && !Character.isWhitespace(head[i]));
        return text
                ? "is a text file"
                : "begins with the bytes " + HexFormat.ofDelimiter(" ").formatHex(head, 0, Math.min(8, head.length));
    }

    /** Consul's snapshot is a compressed tar archive whose first file is {@code meta.json}. */
    private static boolean isOfConsul(Path path) {
        try (InputStream file = Files.newInputStream(path);
                InputStream in = new GZIPInputStream(file)) {
            return has(in.readNBytes(BLOCK_BYTES), 0, "meta.json\0");
        } catch (IOException damaged) {
            return false;
        }
    }

    private static boolean has(byte[] head, int offset, String magic) {
        return new String(head, StandardCharsets.ISO_8859_1).startsWith(magic, offset);
    }

    private static IOException other(Path path, String what) {
        return new IOException(path + " is not a snapshot of Rollcall or etcd: it " + what);
    }

    private static IOException truncated(Path path, String size) {
        return new IOException(path + " is truncated: it has " + size + "; copy or save it again");
    }
}
