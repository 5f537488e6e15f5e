package dev.rollcall.raft.core;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Newest entries of the log, in memory. A ring buffer: appended to and truncated at the end, evicted at the front. */
final class LogTail {
    private static final int CAPACITY_MIN = 64;

    /** The heap of an entry's objects and of its slot, beyond {@link Entry#sizeBytes}. */
    private static final long OBJECT_BYTES = 56;

    private @Nullable Entry[] ring = new Entry[CAPACITY_MIN];
    /** For each slot, the total size of all entries appended up to and including the entry in this slot. */
    private long[] bytesThrough = new long[CAPACITY_MIN];

    private long first;
    private int size;
    private long bytesBefore;

    /** Creates an empty tail whose first entry will have index {@code next}. */
    LogTail(long next) {
        first = next;
    }

    long first() {
        return first;
    }

    long last() {
        return first + size - 1;
    }

    boolean contains(long index) {
        return index >= first && index <= last();
    }

    Entry get(long index) {
        Entry entry = contains(index) ? ring[slot(index)] : null;
        if (entry == null) {
            throw new RaftInvariantException(
                    "entry " + index + " is not in memory, which holds " + first + " to " + last());
        }
        return entry;
    }

    void append(Entry entry) {
        if (entry.index() != last() + 1) {
            throw new RaftInvariantException("entry " + entry.index() + " cannot be appended after entry " + last());
        }
        if (size == ring.length) {
            resize(ring.length * 2);
        }
        long before = bytesThrough(last());
        size++;
        ring[slot(entry.index())] = entry;
        bytesThrough[slot(entry.index())] = before + entry.sizeBytes();
    }

    /** Deletes the entry at this index and all that follow it. */
    void deleteFrom(long from) {
        while (size > 0 && last() >= from) {
            ring[slot(last())] = null;
            size--;
        }
    }

    /** Evicts entries from the front, at most up to {@code through}, while more than {@code keepBytes} are held. */
    void evict(long through, long keepBytes) {
        while (size > 0 && first <= through && bytes() + OBJECT_BYTES * size > keepBytes) {
            bytesBefore = bytesThrough(first);
            ring[slot(first)] = null;
            first++;
            size--;
        }
        if (ring.length > CAPACITY_MIN && size < ring.length / 8) {
            resize(ring.length / 2);
        }
    }

    /** Deletes all entries; the next one will have index {@code next}. */
    void reset(long next) {
        ring = new Entry[CAPACITY_MIN];
        bytesThrough = new long[CAPACITY_MIN];
        first = next;
        size = 0;
        bytesBefore = 0;
    }

    long bytes() {
        return bytesThrough(last()) - bytesBefore;
    }

    /**
     * Size of the entries after {@code above}, up to and including {@code through}. Both must be in memory, or directly
     * precede the first entry in memory.
     */
    long bytesBetween(long above, long through) {
        return above >= through ? 0 : bytesThrough(through) - bytesThrough(above);
    }

    /** Returns entries from {@code from} to {@code through}, as many as fit into {@code maxBytes}, but at least one. */
    List<Entry> slice(long from, long through, long maxBytes) {
        List<Entry> entries = new ArrayList<>();
        long bytes = 0;
        for (long index = from; index <= through; index++) {
            Entry entry = get(index);
            bytes += entry.sizeBytes();
            if (bytes > maxBytes && !entries.isEmpty()) {
                break;
            }
            entries.add(entry);
        }
        return List.copyOf(entries);
    }

    private long bytesThrough(long index) {
        return index < first ? bytesBefore : bytesThrough[slot(index)];
    }

    private int slot(long index) {
        return (int) (index & (ring.length - 1));
    }

    private void resize(int capacity) {
        @Nullable Entry[] oldRing = ring;
        long[] oldBytes = bytesThrough;
        ring = new Entry[capacity];
        bytesThrough = new long[capacity];
        for (long index = first; index <= last(); index++) {
            int old = (int) (index & (oldRing.length - 1));
            ring[slot(index)] = oldRing[old];
            bytesThrough[slot(index)] = oldBytes[old];
        }
    }
}
