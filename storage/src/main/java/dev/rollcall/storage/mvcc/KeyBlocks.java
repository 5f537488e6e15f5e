package dev.rollcall.storage.mvcc;

import java.util.Arrays;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * Key histories in byte order of their keys: a sorted array of sorted blocks. One thread writes by replacing a block
 * with a modified copy; any thread reads. A block that was split or merged is never modified again, so a reader that
 * still holds it sees every key that existed when it took it.
 */
final class KeyBlocks implements Iterable<KeyHistory> {
    /** Most keys in a block. Adding a key copies its block; splitting a block copies the array of blocks. */
    static final int BLOCK = 256;

    private static final KeyHistory[] NONE = {};

    private static final class Block {
        /** Lower bound of the keys; the next block's lower bound is the upper bound. */
        final byte[] low;

        volatile KeyHistory[] items;

        Block(byte[] low, KeyHistory[] items) {
            this.low = low;
            this.items = items;
        }
    }

    private volatile Block[] blocks = {new Block(new byte[0], NONE)};

    @Nullable
    KeyHistory find(byte[] key) {
        Block[] all = blocks;
        KeyHistory[] items = all[blockOf(all, key)].items;
        int at = position(items, key);
        return at < items.length && Arrays.equals(items[at].key, key) ? items[at] : null;
    }

    /** Adds a key that is not present. Writer thread. */
    void add(KeyHistory history) {
        Block[] all = blocks;
        int blockIndex = blockOf(all, history.key);
        Block block = all[blockIndex];
        KeyHistory[] items = block.items;
        int at = position(items, history.key);
        KeyHistory[] grown = new KeyHistory[items.length + 1];
        System.arraycopy(items, 0, grown, 0, at);
        grown[at] = history;
        System.arraycopy(items, at, grown, at + 1, items.length - at);
        if (grown.length <= BLOCK) {
            block.items = grown;
        } else {
            // Keys added in ascending order leave full blocks behind.
            split(all, blockIndex, at == items.length ? at : grown.length / 2, grown);
        }
    }

    private void split(Block[] all, int blockIndex, int at, KeyHistory[] items) {
        Block[] grown = new Block[all.length + 1];
        System.arraycopy(all, 0, grown, 0, blockIndex);
        grown[blockIndex] = new Block(all[blockIndex].low, Arrays.copyOf(items, at));
        grown[blockIndex + 1] =
                new Block(separator(items[at - 1].key, items[at].key), Arrays.copyOfRange(items, at, items.length));
        System.arraycopy(all, blockIndex + 1, grown, blockIndex + 2, all.length - blockIndex - 1);
        blocks = grown;
    }

    /** The shortest bound between two keys. A bound can outlast its key, which may be large. */
    private static byte[] separator(byte[] lower, byte[] upper) {
        return Arrays.copyOf(upper, Arrays.mismatch(lower, upper) + 1);
    }

    /** Removes a key that is present. Writer thread. */
    void remove(KeyHistory history) {
        Block[] all = blocks;
        int blockIndex = blockOf(all, history.key);
        KeyHistory[] items = all[blockIndex].items;
        int at = position(items, history.key);
        if (at == items.length || items[at] != history) {
            throw new IllegalStateException("cannot remove a key that is not in the index");
        }
        KeyHistory[] shrunk = new KeyHistory[items.length - 1];
        System.arraycopy(items, 0, shrunk, 0, at);
        System.arraycopy(items, at + 1, shrunk, at, shrunk.length - at);
        all[blockIndex].items = shrunk;
        if (blockIndex > 0 && (shrunk.length == 0 || isSparse(all, blockIndex - 1))) {
            merge(all, blockIndex - 1);
        } else if (blockIndex + 1 < all.length && isSparse(all, blockIndex)) {
            merge(all, blockIndex);
        }
    }

    /** Whether a block and the next one together would leave room for many keys before the next split. */
    private static boolean isSparse(Block[] all, int first) {
        return all[first].items.length + all[first + 1].items.length <= BLOCK / 2;
    }

    /** Replaces a block and the next one with a single block. */
    private void merge(Block[] all, int first) {
        KeyHistory[] lower = all[first].items;
        KeyHistory[] upper = all[first + 1].items;
        KeyHistory[] items = Arrays.copyOf(lower, lower.length + upper.length);
        System.arraycopy(upper, 0, items, lower.length, upper.length);
        Block[] shrunk = Arrays.copyOf(all, all.length - 1);
        shrunk[first] = new Block(all[first].low, items);
        System.arraycopy(all, first + 2, shrunk, first + 1, all.length - first - 2);
        blocks = shrunk;
    }

    @Override
    public Iterator<KeyHistory> iterator() {
        return new KeyIterator(new byte[0], null);
    }

    /** Keys from {@code from} (inclusive) to {@code to} (exclusive); null for no upper bound. */
    Iterable<KeyHistory> between(byte[] from, byte @Nullable [] to) {
        return () -> new KeyIterator(from, to);
    }

    /** Index of the last block whose lower bound is at or below the key. */
    private static int blockOf(Block[] all, byte[] key) {
        int low = 0;
        int high = all.length - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (Arrays.compareUnsigned(all[middle].low, key) <= 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Index of the first key at or above this one. */
    private static int position(KeyHistory[] items, byte[] key) {
        int low = 0;
        int high = items.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (Arrays.compareUnsigned(items[middle].key, key) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private final class KeyIterator implements Iterator<KeyHistory> {
        private final Block[] all = blocks;
        private final byte @Nullable [] to;
        private int blockIndex;
        private KeyHistory[] items;
        private int at;
        private @Nullable KeyHistory next;

        KeyIterator(byte[] from, byte @Nullable [] to) {
            this.to = to;
            blockIndex = blockOf(all, from);
            items = all[blockIndex].items;
            at = position(items, from);
            next = seek();
        }

        private @Nullable KeyHistory seek() {
            while (at == items.length) {
                if (++blockIndex == all.length) {
                    return null;
                }
                items = all[blockIndex].items;
                at = 0;
            }
            KeyHistory found = items[at];
            return to != null && Arrays.compareUnsigned(found.key, to) >= 0 ? null : found;
        }

        @Override
        public boolean hasNext() {
            return next != null;
        }

        @Override
        public KeyHistory next() {
            KeyHistory found = next;
            if (found == null) {
                throw new NoSuchElementException();
            }
            at++;
            next = seek();
            return found;
        }
    }
}
