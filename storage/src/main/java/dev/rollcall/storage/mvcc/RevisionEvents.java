package dev.rollcall.storage.mvcc;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.Event;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The events of one revision in order, without {@code prev_kv}. A put with version 1 creates its key. One request can delete all keys,
 * so this shares them with the index, and creates messages on demand. Immutable; any thread.
 */
public final class RevisionEvents {
    /** The encoded events of a larger revision are not kept. */
    private static final int MAX_ENCODED_BYTES = 128 << 10;

    private static final int MAX_SMALL_EVENTS = 1_024;

    /** The objects of a row and its key that the allowance in {@link #sizeBytes} does not cover. */
    private static final int ROW_BYTES = 100;

    private final Revision[] rows;
    private final byte[][] values;
    private final long sizeBytes;
    private volatile @Nullable AtomicReferenceArray<@Nullable ByteString> encoded;

    /** @param values one for each row */
    RevisionEvents(List<Revision> rows, List<byte[]> values) {
        this.rows = rows.toArray(new Revision[0]);
        this.values = values.toArray(new byte[0][]);
        long size = 64;
        for (Revision row : this.rows) {
            size += KeyValues.eventBytes(row) + 64L;
        }
        this.sizeBytes = size;
    }

    public long revision() {
        return rows[0].main();
    }

    /** Number of events; at least 1. */
    public int size() {
        return rows.length;
    }

    /** Whether there are too many events to deliver them to all watchers at once. */
    public boolean isLarge() {
        return rows.length > MAX_SMALL_EVENTS;
    }

    /** Creates all events. */
    public List<Event> events() {
        return IntStream.range(0, rows.length).mapToObj(this::event).toList();
    }

    public Event event(int i) {
        return KeyValues.event(rows[i], values[i]);
    }

    /** The key of an event, which must not be changed. */
    public byte[] key(int i) {
        return rows[i].owner.key;
    }

    /** The version of the key after an event; 0 if it is deleted. */
    public long version(int i) {
        return rows[i].version;
    }

    /** The encoded form of an event. Watchers share it, unless the revision is large. */
    public ByteString encoded(int i) {
        if (sizeBytes > MAX_ENCODED_BYTES) {
            return event(i).toByteString();
        }
        AtomicReferenceArray<@Nullable ByteString> all = encoded;
        if (all == null) {
            all = new AtomicReferenceArray<>(rows.length);
            encoded = all;
        }
        ByteString known = all.get(i);
        if (known == null) {
            known = event(i).toByteString();
            all.set(i, known);
        }
        return known;
    }

    /** Size of {@link #encoded}. */
    public int encodedBytes(int i) {
        return KeyValues.eventBytes(rows[i]);
    }

    /** Size of all encoded events, and an allowance for their objects. */
    public long sizeBytes() {
        return sizeBytes;
    }

    /** Most memory that this holds: with the encoded events, and with rows that a compaction has taken out of the index. */
    long heapBytes() {
        return (sizeBytes > MAX_ENCODED_BYTES ? sizeBytes : 2 * sizeBytes) + (long) ROW_BYTES * rows.length;
    }

    @Override
    public String toString() {
        return revision() + ":" + rows.length;
    }
}
