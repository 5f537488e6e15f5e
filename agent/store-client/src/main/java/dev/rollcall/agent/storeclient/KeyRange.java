package dev.rollcall.agent.storeclient;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.RangeRequest;

/**
 * A range of keys in etcd's notation.
 *
 * @param start first key
 * @param end first key after the range; empty for a single key, a zero byte for all keys from {@code start} on
 */
public record KeyRange(ByteString start, ByteString end) {
    private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

    /** The range that contains a single key. */
    public static KeyRange key(ByteString key) {
        return new KeyRange(key, ByteString.EMPTY);
    }

    /** All keys with a prefix. The empty prefix matches all keys. */
    public static KeyRange prefix(ByteString prefix) {
        return new KeyRange(prefix.isEmpty() ? ZERO : prefix, end(prefix));
    }

    static KeyRange prefix(String prefix) {
        return prefix(ByteString.copyFromUtf8(prefix));
    }

    /** Starts a request that reads this range. */
    public RangeRequest.Builder request() {
        return RangeRequest.newBuilder().setKey(start).setRangeEnd(end);
    }

    /** The next key after this one. */
    public static ByteString after(ByteString key) {
        return key.concat(ZERO);
    }

    /** The prefix with its last byte incremented, as in etcd's {@code GetPrefixRangeEnd}. */
    private static ByteString end(ByteString prefix) {
        byte[] end = prefix.toByteArray();
        for (int i = end.length - 1; i >= 0; i--) {
            if (end[i] != (byte) 0xff) {
                end[i]++;
                return ByteString.copyFrom(end, 0, i + 1);
            }
        }
        return ZERO;
    }
}
