package dev.rollcall.registry.core.history;

import dev.rollcall.registry.platform.heap.HeapShares;

/** Limits of what the history holds in memory, because any client can write any number of keys. */
final class HistoryMemory {
    /** Limit of each collection. */
    static final long MAX_BYTES = HeapShares.ofThisProcess().historyBytes();

    /** Limit of a collection of instances or changes, which take less than 1 KiB each. */
    static final int MAX_ENTRIES = (int) Math.min(Integer.MAX_VALUE, MAX_BYTES >> 10);

    private HistoryMemory() {}
}
