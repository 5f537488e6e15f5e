package dev.rollcall.registry.model;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.apiguardian.api.API;

/**
 * Decides which keys fit into a limit that several users share. The owner of a key is the service or the user in {@code
 * rollcall/<kind>/<owner>/..}, which the permissions of the store prove. Above the limit, the largest owner gives way. Confined to one
 * thread.
 */
@API(status = API.Status.INTERNAL)
public final class KeyBudget {
    private final long maxBytes;
    private final int maxKeys;
    private final NavigableMap<String, Share> shares = new TreeMap<>();
    private long bytes;
    private int keys;

    /** The bytes in use after the last eviction; negative if there was none. */
    private long bytesWhenFull = -1;

    private static final class Share {
        final NavigableMap<String, Long> sizes = new TreeMap<>();
        long bytes;
    }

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
        Share own = shares.computeIfAbsent(ownerOf(key), owner -> new Share());
        own.sizes.put(key, size);
        own.bytes += size;
        bytes += size;
        keys++;
        List<String> evicted = new ArrayList<>(0);
        while (bytes > maxBytes || keys > maxKeys) {
            Share largest = bytes > maxBytes
                    ? largest(share -> share.bytes, bytes, own)
                    : largest(share -> share.sizes.size(), keys, own);
            String last = largest.sizes.containsKey(key) ? key : largest.sizes.lastKey();
            remove(last);
            evicted.add(last);
            bytesWhenFull = bytes;
        }
        return evicted;
    }

    /**
     * A user with a prefix can spread its keys over many small services. So unless one owner has a quarter of the total, the largest one
     * is taken from the longest prefix that has more than half. Among equals, the one that grows gives way.
     */
    private Share largest(ToLongFunction<Share> size, long total, Share growing) {
        Comparator<Share> order = Comparator.comparingLong(size).thenComparing(growing::equals);
        Share largest = Collections.max(shares.values(), order);
        if (size.applyAsLong(largest) > total / 4) {
            return largest;
        }
        String prefix = median(size, total);
        while (!prefix.isEmpty() && below(prefix).stream().mapToLong(size).sum() <= total / 2) {
            prefix = prefix.substring(0, prefix.length() - 1);
        }
        return Collections.max(below(prefix), order);
    }

    /** Returns the owner in the middle, which each prefix with more than half includes. */
    private String median(ToLongFunction<Share> size, long total) {
        long sum = 0;
        for (var share : shares.entrySet()) {
            sum += size.applyAsLong(share.getValue());
            if (sum > total / 2) {
                return share.getKey().substring(0, Math.min(share.getKey().length(), DnsLabel.MAX_LENGTH));
            }
        }
        return "";
    }

    private Collection<Share> below(String prefix) {
        return prefix.isEmpty()
                ? shares.values()
                : shares.subMap(prefix, prefix + Character.MAX_VALUE).values();
    }

    public void remove(String key) {
        String owner = ownerOf(key);
        Share share = shares.get(owner);
        if (share != null && share.sizes.containsKey(key)) {
            long size = Objects.requireNonNull(share.sizes.remove(key));
            share.bytes -= size;
            bytes -= size;
            keys--;
            if (share.sizes.isEmpty()) {
                shares.remove(owner);
            }
        }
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
