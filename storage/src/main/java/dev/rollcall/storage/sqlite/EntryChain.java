package dev.rollcall.storage.sqlite;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.storage.row.Checksum;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes and decodes the entries of a log row and computes their chained checksums. Each checksum covers the previous
 * one and the entry's index, term and bytes, so a missing, moved, swapped or modified entry is detected. Not
 * thread-safe.
 *
 * <p>Format of an entry, big-endian: kind (1 byte), length (4), data. Its index follows from the row's first index; its
 * term is that of the row.
 */
final class EntryChain {
    private static final int HEADER_BYTES = 1 + Integer.BYTES;

    private final Checksum checksum = new Checksum();
    private long crc;

    /** Continues from the checksum of the previous entry. */
    void startAt(long previousCrc) {
        crc = previousCrc;
    }

    /** Checksum of the last entry. */
    long crc() {
        return crc;
    }

    /** Encoded size of an entry. */
    static int encodedBytes(Entry entry) {
        return HEADER_BYTES + entry.data().length;
    }

    /** Encodes entries, which must follow the last one. */
    byte[] encode(List<Entry> entries) {
        int bytes = 0;
        for (Entry entry : entries) {
            bytes = Math.addExact(bytes, encodedBytes(entry));
        }
        ByteBuffer out = ByteBuffer.allocate(bytes);
        for (Entry entry : entries) {
            int start = out.position();
            out.put((byte) entry.kind().code()).putInt(entry.data().length).put(entry.data());
            link(entry.index(), entry.term(), out.array(), start, out.position() - start);
        }
        return out.array();
    }

    /**
     * Decodes the entries of a row, which must follow the last one. The caller compares {@link #crc} with the row's
     * checksum.
     *
     * @throws IllegalArgumentException if the data does not match the row
     */
    List<Entry> decode(long first, long last, long term, byte[] data) {
        List<Entry> entries = new ArrayList<>();
        ByteBuffer in = ByteBuffer.wrap(data);
        for (long index = first; index <= last; index++) {
            int start = in.position();
            if (in.remaining() < HEADER_BYTES) {
                throw new IllegalArgumentException("truncated before entry " + index);
            }
            EntryKind kind = EntryKind.of(in.get());
            int length = in.getInt();
            if (length < 0 || length > in.remaining()) {
                throw new IllegalArgumentException("entry " + index + " has a length of " + length);
            }
            byte[] bytes = new byte[length];
            in.get(bytes);
            link(index, term, data, start, in.position() - start);
            entries.add(new Entry(index, term, kind, bytes));
        }
        if (in.hasRemaining()) {
            throw new IllegalArgumentException(in.remaining() + " bytes after entry " + last);
        }
        return entries;
    }

    private void link(long index, long term, byte[] data, int offset, int length) {
        checksum.start().add(crc).add(index).add(term);
        crc = checksum.add(data, offset, length).value();
    }
}
