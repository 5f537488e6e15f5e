package dev.rollcall.agent.store.peer;

import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the fields of a payload in order. Throws {@link IllegalArgumentException} if the data is too short or invalid.
 */
final class PayloadReader {
    private static final int MAX_STRINGS = 64;

    private final Buffer in;
    private int at;

    PayloadReader(Buffer in, int from) {
        this.in = in;
        this.at = from;
    }

    int readInt() {
        return in.getInt(advance(Integer.BYTES));
    }

    long readLong() {
        return in.getLong(advance(Long.BYTES));
    }

    byte readByte() {
        return in.getByte(advance(1));
    }

    /** Reads the length of a list whose elements take at least {@code bytesEach}. */
    int readCount(int bytesEach) {
        int count = readInt();
        if (count < 0 || count > (in.length() - at) / bytesEach) {
            throw new IllegalArgumentException("payload is too short for " + count + " elements");
        }
        return count;
    }

    String readString() {
        int bytes = readCount(1);
        int from = advance(bytes);
        return in.getString(from, from + bytes, StandardCharsets.UTF_8.name());
    }

    List<String> readStrings() {
        int count = readCount(Integer.BYTES);
        if (count > MAX_STRINGS) {
            throw new IllegalArgumentException("payload has a list of " + count + " strings");
        }
        List<String> strings = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            strings.add(readString());
        }
        return List.copyOf(strings);
    }

    private int advance(int bytes) {
        if (bytes > in.length() - at) {
            throw new IllegalArgumentException("payload of " + in.length() + " bytes is incomplete");
        }
        int from = at;
        at += bytes;
        return from;
    }

    static void appendString(Buffer out, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        out.appendInt(bytes.length).appendBytes(bytes);
    }

    static void appendStrings(Buffer out, List<String> texts) {
        out.appendInt(texts.size());
        texts.forEach(text -> appendString(out, text));
    }
}
