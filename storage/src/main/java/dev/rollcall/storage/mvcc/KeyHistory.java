package dev.rollcall.storage.mvcc;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The revisions of one key, oldest first. The apply thread appends new revisions and drops old ones; any thread reads.
 *
 * <p>Readers pin a revision, so revisions appended later do not affect them. Dropped revisions do, and readers detect
 * them by checking the compact revision again after the read. The bounds are volatile, so a reader that sees a drop
 * also sees the compaction that caused it.
 */
final class KeyHistory {
    /**
     * A dropped revision stays in the array, which readers may hold, until the others are copied. That happens unless this many
     * remain for each dropped one: a short history frees each at once, and a long one is swept in linear time.
     */
    private static final int KEPT_PER_DROPPED = 16;

    /** An array and the range in use, {@code [start, end)}. Replaced when it grows or shrinks. */
    private static final class Slots {
        final Revision[] items;
        volatile int start;
        volatile int end;

        Slots(Revision[] items, int start, int end) {
            this.items = items;
            this.start = start;
            this.end = end;
        }
    }

    final byte[] key;
    private volatile Slots slots = new Slots(new Revision[1], 0, 0);

    KeyHistory(byte[] key) {
        this.key = key;
    }

    void append(Revision revision) {
        Revision before = newest();
        if (before != null) {
            if (before.rowId >= revision.rowId) {
                throw new IllegalStateException("revision " + revision.rowId + " follows " + before.rowId);
            }
            before.setSuperseded();
        }
        Slots current = slots;
        int end = current.end;
        if (end == current.items.length) {
            current = new Slots(Arrays.copyOf(current.items, end * 2), current.start, end);
            slots = current;
        }
        current.items[end] = revision;
        current.end = end + 1;
    }

    /** Removes the oldest revision, which must be this one. Apply thread. */
    void dropOldest(Revision revision) {
        Slots current = slots;
        int from = current.start;
        int end = current.end;
        if (from == end || current.items[from].rowId != revision.rowId) {
            throw new IllegalStateException("revision " + revision.rowId + " is not the oldest of its key");
        }
        int next = from + 1;
        if (next > (end - next) / KEPT_PER_DROPPED) {
            slots = new Slots(Arrays.copyOfRange(current.items, next, Math.max(end, next + 1)), 0, end - next);
        } else {
            current.start = next;
        }
    }

    boolean isEmpty() {
        Slots current = slots;
        return current.start == current.end;
    }

    /** The newest revision, published or not; null if there is none. */
    @Nullable
    Revision newest() {
        Slots current = slots;
        int end = current.end;
        return current.start == end ? null : current.items[end - 1];
    }

    /** The revision of this key at a store revision, possibly a tombstone; null if the key did not exist yet. */
    @Nullable
    Revision at(long revision) {
        return before(RevisionLog.firstRow(revision + 1));
    }

    /** The last revision of this key below a row, which may be in the middle of a transaction; null if there is none. */
    @Nullable
    Revision before(long endRow) {
        Slots current = slots;
        int high = current.end;
        int low = current.start;
        if (low >= high) {
            return null;
        }
        if (current.items[high - 1].rowId < endRow) {
            return current.items[high - 1];
        }
        int next = search(current.items, low, high, endRow);
        return next == low ? null : current.items[next - 1];
    }

    /** The next revision of this key, or null if this is the newest. Apply thread. */
    @Nullable
    Revision after(Revision revision) {
        Slots current = slots;
        int next = search(current.items, current.start, current.end, revision.rowId + 1);
        return next == current.end ? null : current.items[next];
    }

    /** Index of the first revision at or above a row; {@code high} if there is none. */
    private static int search(Revision[] items, int low, int high, long rowId) {
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (items[middle].rowId < rowId) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** The current revisions. */
    Revision[] all() {
        Slots current = slots;
        int end = current.end;
        return Arrays.copyOfRange(current.items, Math.min(current.start, end), end);
    }
}
