package dev.rollcall.storage.mvcc;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Rows that are created on demand from their pages. One revision can delete all keys, and each event loop reads it for its watchers,
 * so copies of its rows would not fit the heap.
 */
final class RowViews extends AbstractList<RevisionEvents.Change> {
    private final List<KeyPage> keyPages = new ArrayList<>();
    private final List<RevisionPage> revisionPages = new ArrayList<>();
    private final List<byte[]> values = new ArrayList<>();

    /** The slots in the two pages, in turns. */
    private char[] slots = new char[2];

    void append(IndexedKey key, Revision revision, byte[] value) {
        if (slots.length == 2 * size()) {
            slots = Arrays.copyOf(slots, 2 * slots.length);
        }
        slots[2 * size()] = (char) key.slot();
        slots[2 * size() + 1] = (char) revision.slot();
        keyPages.add(key.page());
        revisionPages.add(revision.page());
        values.add(value);
    }

    @Override
    public RevisionEvents.Change get(int i) {
        byte[] key = keyPages.get(i).key(slots[2 * i]);
        Revision revision = new Revision(revisionPages.get(i), slots[2 * i + 1]);
        return new RevisionEvents.Change(revision.row(key, values.get(i)), revision.formerLease());
    }

    @Override
    public int size() {
        return values.size();
    }
}
