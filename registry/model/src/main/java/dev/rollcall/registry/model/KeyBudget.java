package dev.rollcall.registry.model;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Decides which keys fit into a limit that several users share. The owner of a key is the service or the user in {@code
 * rollcall/<kind>/<owner>/..}, which the permissions of the store prove. Above the limit, the owner that {@link BudgetShares} names gives way, or else the new key. Confined to one
 * thread.
 */
public final class KeyBudget {
    private final long maxBytes;
    private final int maxKeys;
    private final Map<String, NavigableMap<String, Long>> sizesByOwner = new HashMap<>();
    private final BudgetShares byteShares = new BudgetShares();
    private final BudgetShares keyShares = new BudgetShares();
    private volatile long bytes;
    private int keys;

    /** The bytes in use after the last eviction; negative if there was none. */
    private long bytesWhenFull = -1;

    public KeyBudget(long maxBytes, int maxKeys) {
        this.maxBytes = maxBytes;
        this.maxKeys = maxKeys;
    }

    public KeyBudget(long maxBytes) {
        this(maxBytes, Integer.MAX_VALUE);
    }

    /** Returns the owner of a key with its final slash; empty if it has none. */
    public static String ownerOf(String key) {
        String[] parts = key.split("/", 4);
        return parts.length < 4 ? "" : parts[2] + "/";
    }

    /** Adds a key or changes its size. Returns the keys that are evicted, which can include this one. */
    public List<String> put(String key, long size) {
        remove(key);
        String owner = ownerOf(key);
        List<String> evicted = new ArrayList<>(0);
        while (bytes + size > maxBytes || keys >= maxKeys) {
            String other = keys >= maxKeys ? keyShares.givingWayTo(owner, 1) : byteShares.givingWayTo(owner, size);
            NavigableMap<String, Long> sizes = sizesByOwner.get(other);
            if (sizes == null) {
                evicted.add(key);
                bytesWhenFull = bytes;
                return evicted;
            }
            evicted.add(sizes.lastKey());
            remove(sizes.lastKey());
            bytesWhenFull = bytes + size;
        }
        sizesByOwner.computeIfAbsent(owner, absent -> new TreeMap<>()).put(key, size);
        count(owner, size, 1);
        return evicted;
    }

    public void remove(String key) {
        sizesByOwner.computeIfPresent(ownerOf(key), (owner, sizes) -> {
            Long size = sizes.remove(key);
            if (size != null) {
                count(owner, -size, -1);
            }
            return sizes.isEmpty() ? null : sizes;
        });
    }

    private void count(String owner, long addedBytes, int addedKeys) {
        bytes = Math.addExact(bytes, addedBytes);
        keys += addedKeys;
        byteShares.add(owner, addedBytes);
        keyShares.add(owner, addedKeys);
    }

    public long bytes() {
        return bytes;
    }

    public boolean hasEvicted() {
        return bytesWhenFull >= 0;
    }

    /** Whether space has become free since the last eviction, so that the caller should offer all keys again. */
    public boolean hasSpaceAgain() {
        return bytes < bytesWhenFull;
    }

    /** Forgets the evictions, before all keys are offered again. */
    public void forgetEvictions() {
        bytesWhenFull = -1;
    }
}
