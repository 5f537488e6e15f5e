package dev.rollcall.registry.platform.heap;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Limits the sum of a member's large lasting shares. Each may reach its own limit in {@link HeapShares}, but not all at
 * once. They grow by writes and subscriptions, so those are refused, and what is stored is always served. Thread-safe.
 */
public final class HeapPool {
    private static final HeapPool OF_PROCESS = new HeapPool(HeapShares.ofThisProcess());

    private final HeapShares shares;
    private final Map<Part, LongSupplier> parts = new ConcurrentHashMap<>();

    /** What counts. An agent without an {@link #INDEX} has no pool, because its shares fit its heap. */
    public enum Part {
        INDEX,
        TABLE,
        CATALOG,
        REGISTRATIONS,
        EXTERNAL_SERVICES,
        FRAMEWORK_KEYS,
        AGENTS,
        STREAMS,
        XDS
    }

    HeapPool(HeapShares shares) {
        this.shares = shares;
    }

    public static HeapPool ofThisProcess() {
        return OF_PROCESS;
    }

    /** @param bytes the current use of the part; called on any thread for each write */
    public void add(Part part, LongSupplier bytes) {
        // The estimates of subscriptions leave out their streams and their unsent responses.
        parts.put(part, part == Part.STREAMS || part == Part.XDS ? () -> bytes.getAsLong() * 3 / 2 : bytes);
    }

    public void remove(Part part) {
        parts.remove(part);
    }

    /** What the writes of this agent and of authenticated users may still take. */
    public long freeBytes() {
        if (!parts.containsKey(Part.INDEX)) {
            return Long.MAX_VALUE;
        }
        return shares.poolBytes() - usedBytes();
    }

    public long usedBytes() {
        long used = 0;
        for (LongSupplier part : parts.values()) {
            used += part.getAsLong();
        }
        return used;
    }

    /** Whether any other client may write. */
    public boolean admitsWrites() {
        return freeBytes() > shares.poolReserveBytes();
    }

    /** Whether watches, or the subscriptions of xDS, may grow to this size. They leave space for writes. */
    public boolean admitsSubscriptions(long bytes) {
        return bytes <= shares.minSubscriptionBytes() || freeBytes() > 2 * shares.poolReserveBytes();
    }
}
