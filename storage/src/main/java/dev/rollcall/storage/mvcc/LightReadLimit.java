package dev.rollcall.storage.mvcc;

/**
 * Limits for a response that is built on an event loop, over all its ranges and guards. Use one instance for each
 * response.
 */
final class LightReadLimit {
    static final int KEYS = 1000;
    /** Limit for keys and values together. */
    static final long BYTES = 1 << 20;

    private int keys;
    private long bytes;

    /** Counts one more key. Returns false if the limit is exceeded. */
    boolean tryAddKey() {
        return ++keys <= KEYS;
    }

    /** Counts all keys of a range. Returns false if the limit is exceeded. */
    boolean tryAddKeys(Iterable<IndexedKey> range) {
        for (IndexedKey unused : range) {
            if (!tryAddKey()) {
                return false;
            }
        }
        return true;
    }

    /** Counts more bytes. Returns false if the limit is exceeded. */
    boolean tryAddBytes(long added) {
        bytes += added;
        return bytes <= BYTES;
    }
}
