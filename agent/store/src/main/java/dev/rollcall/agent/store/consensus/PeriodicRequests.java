package dev.rollcall.agent.store.consensus;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Holds requests that agents send in the background, while they are frequent, until the next {@link RaftComponent#onTimer}. Thousands
 * of agents then share a few ReadIndex rounds, each of which wakes threads on all members. The owner limits their number.
 */
public final class PeriodicRequests<T> {
    /** Requests in one timer interval from which those of the next interval are held. */
    static final int FREQUENT = 3;

    private final Queue<T> held = new ConcurrentLinkedQueue<>();
    private final AtomicInteger arrivals = new AtomicInteger();
    private volatile boolean frequent;
    private volatile Object lastSource = this;

    /**
     * Returns false if the request is not held, so that the caller has to start it. Any thread.
     *
     * @param source requests that follow each other from one source count once, so that a single agent is not slowed down
     */
    public boolean hold(T request, Object source) {
        if (!source.equals(lastSource)) {
            lastSource = source;
            arrivals.incrementAndGet();
        }
        return frequent && held.add(request);
    }

    /** Ends a timer interval, and moves the held requests to a queue. */
    public void release(Queue<T> due) {
        frequent = arrivals.getAndSet(0) >= FREQUENT;
        T next;
        while ((next = held.poll()) != null) {
            due.add(next);
        }
    }
}
