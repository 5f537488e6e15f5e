package dev.rollcall.storage.mvcc;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Hash table from keys to histories, with open addressing and between a sixth and half full. One thread writes; any thread reads.
 *
 * <p>A lookup probes at most {@value #PROBES} slots. A key that finds none of them free, which takes deliberately
 * colliding keys, is not stored here. While there is such a key, lookups that fail here continue in the sorted index.
 */
final class KeyHashTable {
    static final int PROBES = 128;
    private static final int SLOTS_MIN = 64;

    private static final VarHandle SLOT = MethodHandles.arrayElementVarHandle(KeyHistory[].class);
    private static final VarHandle WORD = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final KeyHistory REMOVED = new KeyHistory(new byte[0]);

    private static final class Slots {
        final KeyHistory[] items;
        volatile boolean incomplete;

        Slots(int size) {
            items = new KeyHistory[size];
        }
    }

    private final KeyBlocks ordered;
    private volatile Slots slots = new Slots(SLOTS_MIN);
    /** Slots in use, including those of removed keys. */
    private int usedSlots;

    private int liveKeys;

    /** @param ordered contains every history; it is added there first and removed there last */
    KeyHashTable(KeyBlocks ordered) {
        this.ordered = ordered;
    }

    @Nullable
    KeyHistory find(byte[] key) {
        Slots current = slots;
        KeyHistory[] items = current.items;
        int at = hash(key);
        for (int probe = 0; probe < PROBES; probe++, at++) {
            KeyHistory candidate = (KeyHistory) SLOT.getAcquire(items, at & (items.length - 1));
            if (candidate == null) {
                break;
            }
            if (candidate != REMOVED && Arrays.equals(candidate.key, key)) {
                return candidate;
            }
        }
        return current.incomplete ? ordered.find(key) : null;
    }

    /** Adds a key that is not present. Writer thread. */
    void add(KeyHistory history) {
        liveKeys++;
        if (usedSlots < slots.items.length / 2) {
            put(slots, history);
        } else {
            rebuild();
        }
    }

    /** Removes a key that is present. Writer thread. */
    void remove(KeyHistory history) {
        if (slots.items.length > SLOTS_MIN && liveKeys < slots.items.length / 6) {
            rebuild();
        }
        liveKeys--;
        KeyHistory[] items = slots.items;
        int at = hash(history.key);
        for (int probe = 0; probe < PROBES; probe++, at++) {
            int slot = at & (items.length - 1);
            if (items[slot] == history) {
                SLOT.setRelease(items, slot, REMOVED);
                return;
            }
        }
    }

    /** Rebuilds the table between 3/16 and 3/8 full, without the slots of removed keys. */
    private void rebuild() {
        int size = SLOTS_MIN;
        while (size * 3L < liveKeys * 8L) {
            size *= 2;
        }
        Slots rebuilt = new Slots(size);
        usedSlots = 0;
        for (KeyHistory history : ordered) {
            put(rebuilt, history);
        }
        slots = rebuilt;
    }

    private void put(Slots target, KeyHistory history) {
        KeyHistory[] items = target.items;
        int at = hash(history.key);
        for (int probe = 0; probe < PROBES; probe++, at++) {
            int slot = at & (items.length - 1);
            KeyHistory candidate = items[slot];
            if (candidate == null || candidate == REMOVED) {
                SLOT.setRelease(items, slot, history);
                usedSlots += candidate == null ? 1 : 0;
                return;
            }
        }
        target.incomplete = true;
    }

    /** Hash of a key, equal on all machines. Similar keys must get distant slots. */
    static int hash(byte[] key) {
        long hash = key.length;
        int at = 0;
        for (; at + Long.BYTES <= key.length; at += Long.BYTES) {
            hash = mixed(hash ^ (long) WORD.get(key, at));
        }
        for (; at < key.length; at++) {
            hash = (hash ^ key[at]) * 0x100000001B3L;
        }
        return (int) mixed(hash);
    }

    /** The finalizer of a 64-bit mixing function (David Stafford, "Better Bit Mixing", variant 13). */
    private static long mixed(long bits) {
        long first = (bits ^ (bits >>> 30)) * 0xBF58476D1CE4E5B9L;
        long second = (first ^ (first >>> 27)) * 0x94D049BB133111EBL;
        return second ^ (second >>> 31);
    }
}
