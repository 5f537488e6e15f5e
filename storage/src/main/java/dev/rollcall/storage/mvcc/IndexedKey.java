package dev.rollcall.storage.mvcc;

/**
 * A view of a key in its page. The apply thread may use it until it next adds or removes a key. For a reader it shows at least the
 * revisions that were published when the reader found it.
 *
 * <p>The head of a key is the id of its newest row, negated for a tombstone, so that a count reads no rows.
 */
record IndexedKey(KeyPage page, int slot) {
    /** The key, which must not be changed. */
    byte[] bytes() {
        return page.key(slot);
    }

    int length() {
        return page.length(slot);
    }

    /** See {@link KeyIds}. */
    int id() {
        return page.id(slot);
    }

    /** The id of the newest row, published or not; 0 if there is none yet. */
    long newestRow() {
        return Math.abs(page.head(slot));
    }

    /** Whether the newest row is a put, and below this row. */
    boolean endsWithPutBelow(long endRow) {
        long head = page.head(slot);
        return head > 0 && head < endRow;
    }

    void setNewest(long rowId, boolean tombstone) {
        page.setHead(slot, tombstone ? -rowId : rowId);
    }
}
