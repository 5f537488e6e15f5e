package dev.rollcall.storage.mvcc;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Index of keys with their histories. Any thread reads without a lock; only the apply thread writes.
 *
 * <p>Sorted blocks serve ranges, and a hash table serves single keys. Together they need 12 to 30 bytes a key. A skip
 * list needs 36, and a cache miss on each of its up to twenty levels.
 */
final class KeyIndex {
    private final KeyBlocks ordered = new KeyBlocks();
    private final KeyHashTable byKey = new KeyHashTable(ordered);

    @Nullable
    KeyHistory get(byte[] key) {
        return byKey.find(key);
    }

    KeyHistory getOrAdd(byte[] key) {
        KeyHistory history = get(key);
        if (history == null) {
            history = new KeyHistory(key);
            ordered.add(history);
            byKey.add(history);
        }
        return history;
    }

    void remove(KeyHistory history) {
        byKey.remove(history);
        ordered.remove(history);
    }

    /** Histories of the keys in a range, in order. The iteration includes every key that exists throughout. */
    Iterable<KeyHistory> in(KeyInterval range) {
        if (range.isEmpty()) {
            return List.of();
        }
        if (range.single()) {
            KeyHistory only = get(range.from());
            return only == null ? List.of() : List.of(only);
        }
        return ordered.between(range.from(), range.to());
    }

    Iterable<KeyHistory> between(byte[] from, byte @Nullable [] to) {
        return ordered.between(from, to);
    }

    Iterable<KeyHistory> all() {
        return ordered;
    }
}
