package dev.rollcall.agent.http.consul.common;

import java.util.concurrent.atomic.AtomicInteger;

/** Limits the blocking queries that wait, of all routes of Consul's API together. Thread-safe. */
public final class BlockingQueryLimit {
    /**
     * Waiting queries of one agent. Each query of keys can need a watch of its own, and a client agent has at most 10,000
     * open calls to a member, which its other requests and lease renewals need as well.
     */
    public static final int MAX = 5_000;

    private final int max;
    private final AtomicInteger waiting = new AtomicInteger();

    /** @param max maximum number of waiting queries; further ones get 429 */
    public BlockingQueryLimit(int max) {
        this.max = max;
    }

    /** Returns the number of waiting queries. */
    public int waiting() {
        return waiting.get();
    }

    /** Counts one more query, which must be followed by {@link #release}. Returns false if there are too many. */
    public boolean acquire() {
        boolean acquired = waiting.incrementAndGet() <= max;
        if (!acquired) {
            release();
        }
        return acquired;
    }

    /** Counts one query less. */
    public void release() {
        waiting.decrementAndGet();
    }

    /** Returns the text of the error response. */
    public String error() {
        return "too many blocking queries (limit " + max + "): try again, use another agent, or poll without index";
    }
}
