package dev.rollcall.storage.apply;

import java.util.function.LongPredicate;

/**
 * What one member holds in memory. It may differ between members.
 *
 * @param valueCacheBytes limit for cached values
 * @param ringBytes limit for recent events kept for watchers
 * @param indexQuotaBytes limit for the index, up to which the member takes writes
 * @param hasFreeHeap whether this many bytes are free, besides what the member needs to work
 */
public record StateLimits(
        long valueCacheBytes, long ringBytes, long indexQuotaBytes, LongPredicate hasFreeHeap, CountedKeys counted) {
    /** 64 MiB of values, 4 MiB of events. */
    public static final StateLimits DEFAULTS = new StateLimits(64L << 20, 4L << 20);

    /** Limits that leave the index unlimited. */
    public StateLimits(long valueCacheBytes, long ringBytes) {
        this(valueCacheBytes, ringBytes, Long.MAX_VALUE, bytes -> true, CountedKeys.NONE);
    }

    public StateLimits counting(CountedKeys keys) {
        return new StateLimits(valueCacheBytes, ringBytes, indexQuotaBytes, hasFreeHeap, keys);
    }
}
