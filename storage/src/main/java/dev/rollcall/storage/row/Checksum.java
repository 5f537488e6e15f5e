package dev.rollcall.storage.row;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * CRC-32C over a sequence of numbers and byte strings. Lengths are included, so that moving bytes from one field to the
 * next changes the checksum. Reusable after {@link #start}; not thread-safe.
 */
public final class Checksum {
    private final CRC32C crc = new CRC32C();
    private final ByteBuffer numbers = ByteBuffer.allocate(128);

    /** The checksum of a row whose columns are integers, texts and byte arrays. */
    public static long of(Object... columns) {
        Checksum checksum = new Checksum();
        for (Object column : columns) {
            if (column instanceof Number number) {
                checksum.add(number.longValue());
            } else if (column instanceof String text) {
                checksum.add(text.getBytes(StandardCharsets.UTF_8));
            } else {
                checksum.add((byte[]) column);
            }
        }
        return checksum.value();
    }

    public Checksum start() {
        crc.reset();
        numbers.clear();
        return this;
    }

    public Checksum add(long number) {
        if (numbers.remaining() < Long.BYTES) {
            drain();
        }
        numbers.putLong(number);
        return this;
    }

    public Checksum add(byte[] bytes) {
        return add(bytes, 0, bytes.length);
    }

    public Checksum add(byte[] bytes, int offset, int length) {
        add(length);
        drain();
        crc.update(bytes, offset, length);
        return this;
    }

    /** From 0 to 2^32 - 1. */
    public long value() {
        drain();
        return crc.getValue();
    }

    private void drain() {
        crc.update(numbers.array(), 0, numbers.position());
        numbers.clear();
    }
}
