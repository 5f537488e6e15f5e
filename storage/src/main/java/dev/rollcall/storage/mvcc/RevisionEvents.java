package dev.rollcall.storage.mvcc;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.row.KvRow;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The events of one revision in order, without {@code prev_kv}. A put with version 1 creates its key. Messages are created on
 * demand. Immutable; any thread.
 */
public final class RevisionEvents {
    /** The encoded events of a larger revision are not kept. */
    private static final int MAX_ENCODED_BYTES = 128 << 10;

    static final int MAX_SMALL_EVENTS = 1_024;

    /** The objects of a row and its key that the allowance in {@link #sizeBytes} does not cover. */
    private static final int ROW_BYTES = 100;

    private final List<Change> rows;
    private final long revision;
    private final long sizeBytes;
    private volatile @Nullable AtomicReferenceArray<@Nullable ByteString> encoded;

    record Change(KvRow row, long formerLease) {}

    /** @param rows must not change afterwards. Only a large revision keeps {@link RowViews}, and with them their pages */
    RevisionEvents(List<Change> rows) {
        this.rows = rows.size() > MAX_SMALL_EVENTS ? rows : List.copyOf(rows);
        this.revision = this.rows.get(0).row.main();
        long size = 64;
        for (Change change : this.rows) {
            size += KeyValues.eventBytes(change.row) + 64L;
        }
        this.sizeBytes = size;
    }

    public long revision() {
        return revision;
    }

    /** Number of events; at least 1. */
    public int size() {
        return rows.size();
    }

    /** Whether there are too many events to deliver them to all watchers at once. */
    public boolean isLarge() {
        return rows.size() > MAX_SMALL_EVENTS;
    }

    /** Creates all events. */
    public List<Event> events() {
        return IntStream.range(0, rows.size()).mapToObj(this::event).toList();
    }

    public Event event(int i) {
        return KeyValues.event(rows.get(i).row);
    }

    /** The key of an event, which must not be changed. */
    public byte[] key(int i) {
        return rows.get(i).row.key();
    }

    /** The version of the key after an event; 0 if it is deleted. */
    public long version(int i) {
        return rows.get(i).row.version();
    }

    /** The lease of the key after an event; 0 for none. */
    public long lease(int i) {
        return rows.get(i).row.lease();
    }

    /** The lease that an event has taken its key from; 0 for none. After a restart, it is unknown at the compact revision. */
    public long formerLease(int i) {
        return rows.get(i).formerLease;
    }

    /** The encoded form of an event. Watchers share it, unless the revision is large. */
    public ByteString encoded(int i) {
        if (sizeBytes > MAX_ENCODED_BYTES) {
            return event(i).toByteString();
        }
        AtomicReferenceArray<@Nullable ByteString> all = encoded;
        if (all == null) {
            all = new AtomicReferenceArray<>(rows.size());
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
        return KeyValues.eventBytes(rows.get(i).row);
    }

    /** Size of all encoded events, and an allowance for their objects. */
    public long sizeBytes() {
        return sizeBytes;
    }

    /** Most memory that this holds: with the encoded events and the objects of the rows. */
    long heapBytes() {
        return (sizeBytes > MAX_ENCODED_BYTES ? sizeBytes : 2 * sizeBytes) + (long) ROW_BYTES * rows.size();
    }

    @Override
    public String toString() {
        return revision() + ":" + rows.size();
    }
}
