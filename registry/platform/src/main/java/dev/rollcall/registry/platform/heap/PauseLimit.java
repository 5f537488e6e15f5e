package dev.rollcall.registry.platform.heap;

import java.util.function.LongSupplier;

/**
 * Decides whether the agent may run a full collection only to return memory. Such a collection stops all threads, so it may take a
 * quarter of the election timeout, which leaves a margin for a slow or busy machine. Thread-safe.
 *
 * <p>The pause depends on the number of live objects, and hardly on garbage or large arrays. Only a collection could count those
 * objects, so the parts of the {@link HeapPool} and the connections stand for them.
 */
public final class PauseLimit {
    /** The limit without elections, and with a long timeout, because requests wait too. */
    private static final long MAX_MS = 250;

    /** Small live objects that a collection handles in a millisecond; measured with the index of the store. */
    private static final long LIVE_BYTES_PER_MS = 170 << 10;

    /** The same for garbage and large arrays. */
    private static final long USED_BYTES_PER_MS = 3 << 20;

    /** The objects of an idle connection with a few streams. */
    private static final long CONNECTION_BYTES = 16 << 10;

    private static final PauseLimit OF_PROCESS = new PauseLimit(HeapPool.ofThisProcess());

    private final HeapPool pool;
    private volatile LongSupplier connections = () -> 0;
    private volatile long limitMs = MAX_MS;
    private volatile boolean starting;

    PauseLimit(HeapPool pool) {
        this.pool = pool;
    }

    public static PauseLimit ofThisProcess() {
        return OF_PROCESS;
    }

    /** @param open the number of open connections; called on any thread */
    public void countConnections(LongSupplier open) {
        connections = open;
    }

    /** Called when the agent becomes a member. */
    public void setElectionTimeout(long timeoutMs) {
        limitMs = Math.min(MAX_MS, timeoutMs / 4);
    }

    /** Called when the agent is no longer a member. */
    public void clearElectionTimeout() {
        limitMs = MAX_MS;
    }

    /** An agent that waits for its first lists is not at rest: the heap would have to grow again. */
    public void setStarting(boolean now) {
        starting = now;
    }

    public boolean isStarting() {
        return starting;
    }

    public long limitMs() {
        return limitMs;
    }

    /** Whether a full collection is expected to stay within the limit now. */
    public boolean allowsCollection() {
        Runtime runtime = Runtime.getRuntime();
        return allowsCollection(runtime.totalMemory() - runtime.freeMemory());
    }

    /** @param usedBytes the heap in use, with its garbage */
    boolean allowsCollection(long usedBytes) {
        long liveBytes = HeapShares.IDLE_BYTES + pool.usedBytes() + connections.getAsLong() * CONNECTION_BYTES;
        return Math.min(liveBytes, usedBytes) / LIVE_BYTES_PER_MS + usedBytes / USED_BYTES_PER_MS <= limitMs;
    }
}
