package dev.rollcall.storage.mvcc;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/**
 * The keys between two bounds, in a few arrays. One thread writes; any thread reads.
 *
 * <p>A key takes the next free slot, and the page then publishes a new {@link #order} of its slots. No slot is used twice, so an
 * older order stays readable. {@link KeyIndex} replaces a page that is full or has many removed keys, and never changes it again.
 */
final class KeyPage {
    /** The number of a slot fits into a byte. */
    static final int MAX_KEYS = 256;

    /** A longer key keeps its own array, which rows, leases and responses share. */
    static final int MAX_PACKED_BYTES = 128;

    /** Half of a full page is copied once before it is full again. */
    private static final double GROWTH = 1.42;

    /** Inclusive. */
    final byte[] low;

    /** The first bytes of {@link #low}. */
    private final long lowLead;

    /** Exclusive; null for the last page. */
    final byte @Nullable [] high;

    /** Length of the prefix that the bounds share, and therefore all keys. It is not stored again. */
    private final int prefix;

    private final byte[] suffixes;

    /**
     * For each slot, where its suffix ends, and in the upper half the first two bytes of the suffix. Those decide most comparisons
     * without a cache miss.
     */
    private final int[] ends;

    private final int[] ids;
    private final AtomicLongArray heads;
    private volatile byte @Nullable [][] longKeys;
    private volatile byte[] order;
    private int usedSlots;

    /** The {@link #weight} of all used slots, and of those whose keys are removed. */
    private long usedWeight;

    private long removedWeight;

    /** Copies sorted keys, and leaves space for more. */
    KeyPage(byte[] low, byte @Nullable [] high, List<IndexedKey> keys) {
        this.low = low;
        this.lowLead = leadOf(low);
        this.high = high;
        prefix = high == null ? 0 : Arrays.mismatch(low, high);
        int bytes = 0;
        for (IndexedKey key : keys) {
            bytes += packedBytes(key.length());
        }
        int capacity = Math.min(MAX_KEYS, (int) (keys.size() * GROWTH) + 2);
        suffixes = new byte[bytes * capacity / Math.max(1, keys.size()) + MAX_PACKED_BYTES];
        ends = new int[capacity];
        ids = new int[capacity];
        heads = new AtomicLongArray(capacity);
        byte[] slots = new byte[keys.size()];
        for (int i = 0; i < slots.length; i++) {
            IndexedKey key = keys.get(i);
            slots[i] = (byte) storeCopy(key.page(), key.slot());
            setHead(i, key.page().head(key.slot()));
        }
        order = slots;
    }

    static long leadOf(byte[] key) {
        return leadingBytes(key, 0, Long.BYTES - 1);
    }

    /** @param lead the result of {@link #leadOf} for the key */
    boolean beginsAfter(byte[] key, long lead) {
        return lowLead == lead ? Arrays.compareUnsigned(low, key) > 0 : lowLead > lead;
    }

    /** The slots in the order of their keys. The array never changes; a position is an index in it. */
    byte[] order() {
        return order;
    }

    int size() {
        return order.length;
    }

    IndexedKey at(byte[] slots, int position) {
        return new IndexedKey(this, Byte.toUnsignedInt(slots[position]));
    }

    /** The position of a key within the bounds, or the complement of the position that it would have. */
    int search(byte[] slots, byte[] key) {
        int lead = lead(key);
        int first = 0;
        int end = slots.length;
        while (first < end) {
            int middle = (first + end) >>> 1;
            int slot = Byte.toUnsignedInt(slots[middle]);
            int sign = (ends[slot] >>> Character.SIZE) - lead;
            sign = sign == 0 ? compare(slot, key) : sign;
            if (sign == 0) {
                return middle;
            } else if (sign < 0) {
                first = middle + 1;
            } else {
                end = middle;
            }
        }
        return ~first;
    }

    private int lead(byte[] key) {
        return (int) leadingBytes(key, prefix, Character.BYTES);
    }

    /** Some bytes of a key as a number, with zeros after its end. If the numbers of two keys differ, they have the order of the keys. */
    private static long leadingBytes(byte[] key, int from, int count) {
        long number = 0;
        for (int at = from; at < from + count; at++) {
            number = (number << Byte.SIZE) | (at < key.length ? Byte.toUnsignedInt(key[at]) : 0);
        }
        return number;
    }

    private int offset(int slot) {
        return slot == 0 ? 0 : (char) ends[slot - 1];
    }

    private int compare(int slot, byte[] key) {
        byte[] whole = longKey(slot);
        return whole != null
                ? Arrays.compareUnsigned(whole, key)
                : Arrays.compareUnsigned(suffixes, offset(slot), offset(slot + 1), key, prefix, key.length);
    }

    @Nullable
    IndexedKey withId(int id) {
        for (byte each : order) {
            int slot = Byte.toUnsignedInt(each);
            if (ids[slot] == id) {
                return new IndexedKey(this, slot);
            }
        }
        return null;
    }

    byte[] key(int slot) {
        byte[] key = longKey(slot);
        if (key == null) {
            key = Arrays.copyOf(low, length(slot));
            System.arraycopy(suffixes, offset(slot), key, prefix, key.length - prefix);
        }
        return key;
    }

    int length(int slot) {
        byte[] whole = longKey(slot);
        return whole != null ? whole.length : prefix + offset(slot + 1) - offset(slot);
    }

    private byte @Nullable [] longKey(int slot) {
        byte[][] all = longKeys;
        return all == null ? null : all[slot];
    }

    int id(int slot) {
        return ids[slot];
    }

    /** The one field of a key that changes; see {@link IndexedKey}. */
    long head(int slot) {
        return heads.get(slot);
    }

    void setHead(int slot, long head) {
        heads.setRelease(slot, head);
    }

    boolean hasSpaceFor(byte[] key) {
        return usedSlots < ids.length && offset(usedSlots) + packedBytes(key.length) <= suffixes.length;
    }

    private int packedBytes(int keyLength) {
        return keyLength > MAX_PACKED_BYTES ? 0 : keyLength - prefix;
    }

    IndexedKey add(int position, byte[] key, int id) {
        byte[] before = order;
        byte[] grown = Arrays.copyOf(before, before.length + 1);
        System.arraycopy(before, position, grown, position + 1, before.length - position);
        grown[position] = (byte) store(key, id);
        order = grown;
        return at(grown, position);
    }

    private int store(byte[] key, int id) {
        int slot = usedSlots++;
        if (key.length > MAX_PACKED_BYTES) {
            byte[][] all = longKeys;
            all = all == null ? new byte[ids.length][] : all;
            all[slot] = key;
            longKeys = all;
        } else {
            System.arraycopy(key, prefix, suffixes, offset(slot), key.length - prefix);
        }
        ends[slot] = (lead(key) << Character.SIZE) | (offset(slot) + packedBytes(key.length));
        ids[slot] = id;
        usedWeight += weight(slot);
        return slot;
    }

    /** A start copies each key several times, mostly between pages with the same prefix. */
    private int storeCopy(KeyPage from, int fromSlot) {
        if (from.prefix != prefix || from.longKey(fromSlot) != null) {
            return store(from.key(fromSlot), from.id(fromSlot));
        }
        int slot = usedSlots++;
        int start = from.offset(fromSlot);
        System.arraycopy(from.suffixes, start, suffixes, offset(slot), from.offset(fromSlot + 1) - start);
        ends[slot] = from.ends[fromSlot] - start + offset(slot);
        ids[slot] = from.ids[fromSlot];
        usedWeight += MAX_PACKED_BYTES;
        return slot;
    }

    /** Takes a key out of the order. Its memory stays until the page is copied. */
    void remove(int position) {
        byte[] before = order;
        byte[] shrunk = Arrays.copyOf(before, before.length - 1);
        System.arraycopy(before, position + 1, shrunk, position, shrunk.length - position);
        order = shrunk;
        removedWeight += weight(Byte.toUnsignedInt(before[position]));
    }

    /** The most bytes that a slot keeps for its key. */
    private int weight(int slot) {
        return Math.max(MAX_PACKED_BYTES, length(slot));
    }

    /** Whether a copy frees enough to be worth its cost. One large key among small ones can be enough. */
    boolean hasManyRemovedKeys() {
        return removedWeight > (usedWeight - removedWeight) / 4;
    }
}
