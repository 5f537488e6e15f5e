package dev.rollcall.agent.store.etcd.serving;

import dev.rollcall.registry.platform.heap.HeapPool;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the open streams of clients and limits the memory of their watchers and pending renewals. Each stream has its
 * own limits, but the number of streams is large. Any thread.
 */
public final class OpenStreams {
    /** Open Watch streams. */
    public final LongAdder watchStreams = new LongAdder();
    /** Open watchers. */
    public final LongAdder watchers = new LongAdder();
    /** Number of events sent to watchers. */
    public final LongAdder events = new LongAdder();
    /** Open LeaseKeepAlive streams. */
    public final LongAdder keepAliveStreams = new LongAdder();

    private final LongAdder reservedBytes = new LongAdder();
    private final long reservedBytesMax;

    public OpenStreams(long reservedBytesMax) {
        this.reservedBytesMax = reservedBytesMax;
    }

    /**
     * Reserves memory.
     *
     * @return false if the limit is exceeded and nothing was reserved
     */
    public boolean reserve(long bytes) {
        if (reservedBytes.sum() + bytes > reservedBytesMax) {
            return false;
        }
        reservedBytes.add(bytes);
        return true;
    }

    /** As {@link #reserve}, for a watcher. Unlike a renewal, it holds its memory for long. */
    public boolean reserveLasting(long bytes) {
        return HeapPool.ofThisProcess().admitsSubscriptions(reservedBytes.sum() + bytes) && reserve(bytes);
    }

    public void release(long bytes) {
        reservedBytes.add(-bytes);
    }

    /** Memory of watchers and pending lease renewals. */
    public long reservedBytes() {
        return reservedBytes.sum();
    }
}
