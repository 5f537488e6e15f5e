package dev.rollcall.storage.mvcc;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Range of keys in a request, with etcd's rules: an empty range end selects the single key, a range end of one zero
 * byte selects all keys from the key on, and any other selects {@code [key, rangeEnd)}, which is empty if reversed.
 *
 * @param from start of the range, inclusive
 * @param to end of the range, exclusive; null if unbounded
 * @param single whether the request selects a single key
 */
public record KeyInterval(byte[] from, byte @Nullable [] to, boolean single) {
    public static KeyInterval of(ByteString key, ByteString rangeEnd) {
        byte[] from = key.toByteArray();
        if (rangeEnd.isEmpty()) {
            return new KeyInterval(from, Arrays.copyOf(from, from.length + 1), true);
        }
        boolean open = rangeEnd.size() == 1 && rangeEnd.byteAt(0) == 0;
        return new KeyInterval(from, open ? null : rangeEnd.toByteArray(), false);
    }

    /** This range, extended to the end of another one if that is later. */
    KeyInterval extendedBy(KeyInterval other) {
        return compareEnds(other.to, to) > 0 ? new KeyInterval(from, other.to, false) : this;
    }

    /** Compares the ends of ranges. An open end (null) is greater than any other. */
    public static int compareEnds(byte @Nullable [] a, byte @Nullable [] b) {
        return a == null || b == null ? Boolean.compare(a == null, b == null) : Arrays.compareUnsigned(a, b);
    }

    /** Whether the range can contain no key. */
    public boolean isEmpty() {
        return to != null && Arrays.compareUnsigned(from, to) >= 0;
    }

    public boolean contains(byte[] key) {
        return Arrays.compareUnsigned(from, key) <= 0 && (to == null || Arrays.compareUnsigned(key, to) < 0);
    }
}
