package dev.rollcall.storage.mvcc;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive rows of the {@link RevisionLog}, without their keys. The last page is open for more rows, and the others are packed.
 * Only the cached value and the successor of a row ever change. One thread writes; any thread reads, and caches values.
 */
final class RevisionPage {
    static final int MAX_ROWS = 1_024;

    private final long[] rowIds;
    final NumberTable columns;
    final AtomicReferenceArray<ValueCache.@Nullable Entry> values;

    /** The next row of each row's key, or 0; null while all are 0. Other threads may see an older state. */
    private long @Nullable [] successors;

    private int checksum;
    private volatile int size;

    /** Creates an open page. */
    RevisionPage(int capacity) {
        this(new long[capacity], NumberTable.unpacked(capacity, Revision.COLUMNS));
    }

    private RevisionPage(long[] rowIds, NumberTable columns) {
        this.rowIds = rowIds;
        this.columns = columns;
        this.values = new AtomicReferenceArray<>(rowIds.length);
    }

    int size() {
        return size;
    }

    /** Sum of the checksums of the rows. Writer thread. */
    int checksum() {
        return checksum;
    }

    long rowId(int slot) {
        return rowIds[slot];
    }

    /** The slot of the first row at or above this one; {@link #size} if there is none. */
    int ceiling(long rowId) {
        int rows = size;
        if (rows == 0 || rowId <= rowIds[0]) {
            return 0;
        }
        if (rowId > rowIds[rows - 1]) {
            return rows;
        }
        // This guess is right where each revision has one row, and none is compacted.
        int guess = (int) Math.min(rows - 1, RevisionLog.revisionOf(rowId - rowIds[0]));
        int found = rowIds[guess] == rowId ? guess : Arrays.binarySearch(rowIds, 0, rows, rowId);
        return found < 0 ? ~found : found;
    }

    long successor(int slot) {
        long[] all = successors;
        return all == null ? 0 : all[slot];
    }

    void setSuccessor(int slot, long rowId) {
        if (successors == null) {
            successors = new long[rowIds.length];
        }
        successors[slot] = rowId;
    }

    /** Publishes the next row, whose columns must be set. */
    Revision append(long rowId) {
        Revision added = new Revision(this, size);
        rowIds[added.slot()] = rowId;
        checksum += added.checksum();
        size = added.slot() + 1;
        return added;
    }

    void appendCopy(Revision revision) {
        int slot = size;
        for (int column = 0; column < Revision.COLUMNS; column++) {
            columns.set(slot, column, revision.page().columns.get(revision.slot(), column));
        }
        copyChanges(revision, slot);
        append(revision.rowId());
    }

    /** Returns the packed copy of an open page that has rows. */
    RevisionPage packed() {
        int rows = size;
        RevisionPage copy = new RevisionPage(Arrays.copyOf(rowIds, rows), columns.packed(rows));
        for (int slot = 0; slot < rows; slot++) {
            copy.copyChanges(new Revision(this, slot), slot);
        }
        copy.checksum = checksum;
        copy.size = rows;
        return copy;
    }

    private void copyChanges(Revision from, int slot) {
        values.setPlain(slot, from.cached());
        if (from.superseded()) {
            setSuccessor(slot, from.successor());
        }
    }
}
