package dev.rollcall.registry.history;

/** Limits of what the history holds in memory, because any client can write any number of keys. */
final class HistoryMemory {
    /** Limit of each collection: a sixteenth of the heap. */
    static final long MAX_BYTES = Runtime.getRuntime().maxMemory() / 16;

    /** Limit of a collection of instances or changes, which take less than 1 KiB each. */
    static final int MAX_ENTRIES = (int) Math.min(Integer.MAX_VALUE, MAX_BYTES >> 10);

    private HistoryMemory() {}
}
