package dev.rollcall.storage.mvcc;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * All keys in byte order, each with its newest row. Any thread reads without a lock; only the apply thread writes.
 *
 * <p>The pause of a full collection grows with the number of objects, so keys are packed into {@link KeyPage pages}. The pages cover
 * all possible keys without gaps. To grow, split or merge pages, the writer copies them and publishes a new array of pages. A reader
 * that holds a replaced page still finds everything that was published when it took the page.
 */
final class KeyIndex {
    private static final byte[] LOWEST = {};

    final KeyIds ids = new KeyIds();
    private volatile KeyPage[] pages = {new KeyPage(LOWEST, null, List.of())};

    @Nullable
    IndexedKey get(byte[] key) {
        KeyPage page = pageOf(key);
        byte[] order = page.order();
        int position = page.search(order, key);
        return position < 0 ? null : page.at(order, position);
    }

    IndexedKey getOrAdd(byte[] key) {
        while (true) {
            int number = numberOf(pages, key);
            KeyPage page = pages[number];
            int position = page.search(page.order(), key);
            if (position >= 0) {
                return page.at(page.order(), position);
            }
            if (page.hasSpaceFor(key)) {
                IndexedKey added = page.add(~position, key, ids.allocate());
                ids.place(added);
                return added;
            }
            if (page.size() <= KeyPage.MAX_KEYS / 4 * 3) {
                copy(number, 1);
            } else {
                // Keys that are added in ascending order leave nearly full pages behind.
                split(number, ~position == page.size() ? page.size() / 8 * 7 : page.size() / 2);
            }
        }
    }

    /** Removes a key that is present. */
    void remove(byte[] key) {
        int number = numberOf(pages, key);
        KeyPage page = pages[number];
        int position = page.search(page.order(), key);
        if (position < 0) {
            throw new IllegalStateException("cannot remove a key that is not in the index");
        }
        ids.release(page.at(page.order(), position).id());
        page.remove(position);
        if (number > 0 && (page.size() == 0 || isSparse(number - 1))) {
            copy(number - 1, 2);
        } else if (number + 1 < pages.length && isSparse(number)) {
            copy(number, 2);
        } else if (page.hasManyRemovedKeys()) {
            copy(number, 1);
        }
    }

    /** Whether a page and the next one together would leave space for many keys before the next split. */
    private boolean isSparse(int first) {
        return pages[first].size() + pages[first + 1].size() <= KeyPage.MAX_KEYS / 2;
    }

    /** Replaces adjacent pages with one. */
    private void copy(int first, int count) {
        replace(first, count, new KeyPage(pages[first].low, pages[first + count - 1].high, keysOf(first, count)));
    }

    private void split(int number, int position) {
        List<IndexedKey> keys = keysOf(number, 1);
        byte[] upper = keys.get(position).bytes();
        // A bound can outlast its key, which may be large, so it is the shortest one.
        byte[] bound =
                Arrays.copyOf(upper, Arrays.mismatch(keys.get(position - 1).bytes(), upper) + 1);
        replace(
                number,
                1,
                new KeyPage(pages[number].low, bound, keys.subList(0, position)),
                new KeyPage(bound, pages[number].high, keys.subList(position, keys.size())));
    }

    private void replace(int first, int count, KeyPage... replacements) {
        KeyPage[] before = pages;
        KeyPage[] next = Arrays.copyOf(before, before.length - count + replacements.length);
        System.arraycopy(replacements, 0, next, first, replacements.length);
        System.arraycopy(before, first + count, next, first + replacements.length, before.length - first - count);
        pages = next;
        keysOf(first, replacements.length).forEach(ids::place);
    }

    private List<IndexedKey> keysOf(int first, int count) {
        List<IndexedKey> keys = new ArrayList<>(KeyPage.MAX_KEYS);
        for (int number = first; number < first + count; number++) {
            KeyPage page = pages[number];
            byte[] order = page.order();
            for (int position = 0; position < order.length; position++) {
                keys.add(page.at(order, position));
            }
        }
        return keys;
    }

    /** The keys in a range, in order. The iteration includes every key that exists throughout. */
    Iterable<IndexedKey> in(KeyInterval range) {
        if (range.isEmpty()) {
            return List.of();
        }
        if (range.single()) {
            IndexedKey only = get(range.from());
            return only == null ? List.of() : List.of(only);
        }
        return between(range.from(), range.to());
    }

    /** @param to exclusive, and above {@code from}; null for no upper bound */
    Iterable<IndexedKey> between(byte[] from, byte @Nullable [] to) {
        return () -> new KeyIterator(from, to);
    }

    Iterable<IndexedKey> all() {
        return between(LOWEST, null);
    }

    private KeyPage pageOf(byte[] key) {
        KeyPage[] all = pages;
        return all[numberOf(all, key)];
    }

    /** Index of the last page whose lower bound is at or below the key. */
    private static int numberOf(KeyPage[] all, byte[] key) {
        long lead = KeyPage.leadOf(key);
        int low = 0;
        int high = all.length - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (!all[middle].beginsAfter(key, lead)) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Looks each page up when it gets there, so that a slow reader keeps only one replaced page alive. */
    private final class KeyIterator implements Iterator<IndexedKey> {
        private final byte @Nullable [] to;
        private KeyPage page;
        private byte[] order;
        private int position;
        private int end;

        /** Where the range continues after this page; null if it does not. */
        private byte @Nullable [] rest;

        KeyIterator(byte[] from, byte @Nullable [] to) {
            this.to = to;
            seek(from);
        }

        private void seek(byte[] from) {
            page = pageOf(from);
            order = page.order();
            position = ceiling(from);
            int sign = KeyInterval.compareEnds(to, page.high);
            end = to != null && sign < 0 ? ceiling(to) : order.length;
            rest = sign > 0 ? page.high : null;
        }

        private int ceiling(byte[] key) {
            int found = page.search(order, key);
            return found < 0 ? ~found : found;
        }

        @Override
        public boolean hasNext() {
            while (position == end && rest != null) {
                seek(rest);
            }
            return position < end;
        }

        @Override
        public IndexedKey next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            return page.at(order, position++);
        }
    }
}
