package dev.rollcall.storage.lease;

import java.util.Arrays;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;

/** The keys of a lease in byte order. One thread changes them, and publishes the result of each change; any thread reads. */
interface LeaseKeys {
    LeaseKeys NONE = new Packed(new byte[0]);

    boolean contains(byte[] key);

    /** Adds a key that is not present. */
    LeaseKeys with(byte[] key);

    /** Removes a key that is present. */
    LeaseKeys without(byte[] key);

    /** The keys, which must not be modified. Later changes may or may not appear in them. */
    NavigableSet<byte[]> asSet();

    /** A few short keys in one array that never changes, each after a byte with its length. */
    record Packed(byte[] bytes) implements LeaseKeys {
        /** The index shares its array of a longer key. */
        private static final int MAX_KEY_BYTES = 128;

        private static final int MAX_BYTES = 4 << 10;

        @Override
        public boolean contains(byte[] key) {
            return search(key) >= 0;
        }

        @Override
        public LeaseKeys with(byte[] key) {
            if (key.length > MAX_KEY_BYTES || bytes.length > MAX_BYTES) {
                return new Sorted(new ConcurrentSkipListSet<>(asSet())).with(key);
            }
            int at = ~search(key);
            byte[] next = Arrays.copyOf(bytes, bytes.length + 1 + key.length);
            next[at] = (byte) key.length;
            System.arraycopy(key, 0, next, at + 1, key.length);
            System.arraycopy(bytes, at, next, at + 1 + key.length, bytes.length - at);
            return new Packed(next);
        }

        @Override
        public LeaseKeys without(byte[] key) {
            int at = search(key);
            byte[] next = Arrays.copyOf(bytes, bytes.length - 1 - key.length);
            System.arraycopy(bytes, end(at), next, at, next.length - at);
            return new Packed(next);
        }

        @Override
        public NavigableSet<byte[]> asSet() {
            NavigableSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
            for (int at = 0; at < bytes.length; at = end(at)) {
                keys.add(Arrays.copyOfRange(bytes, at + 1, end(at)));
            }
            return keys;
        }

        /** The offset of a key, or the complement of the offset that it would have. */
        private int search(byte[] key) {
            for (int at = 0; at < bytes.length; at = end(at)) {
                int sign = Arrays.compareUnsigned(bytes, at + 1, end(at), key, 0, key.length);
                if (sign >= 0) {
                    return sign == 0 ? at : ~at;
                }
            }
            return ~bytes.length;
        }

        private int end(int at) {
            return at + 1 + Byte.toUnsignedInt(bytes[at]);
        }
    }

    /** Any number of keys, which change in place. */
    record Sorted(NavigableSet<byte[]> asSet) implements LeaseKeys {
        @Override
        public boolean contains(byte[] key) {
            return asSet.contains(key);
        }

        @Override
        public LeaseKeys with(byte[] key) {
            asSet.add(key);
            return this;
        }

        @Override
        public LeaseKeys without(byte[] key) {
            asSet.remove(key);
            return this;
        }
    }
}
