package dev.rollcall.raft.driver;

import dev.rollcall.raft.core.LogWrite;

/**
 * Durable log, as used by the driver. Calls return immediately and are executed in order on another thread. Completions
 * are reported to the driver on the driver's thread.
 */
public interface LogStore {
    /**
     * Makes a write durable, then calls {@code RaftDriver.persisted(write.seq())}. Several writes may share one fsync.
     */
    void append(LogWrite write);

    /**
     * Loads durable entries from {@code first} to {@code lastInclusive}, as many as fit into {@code maxBytes} but at
     * least one, then calls {@code RaftDriver.entriesLoaded(first, entries)}. The list is empty if the log was
     * truncated there in the meantime.
     */
    void load(long first, long lastInclusive, int maxBytes);
}
