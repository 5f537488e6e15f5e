package dev.rollcall.common.store;

import dev.rollcall.net.Backoff;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Lets many {@link KeyMirror}s of one agent try again in turn: one at a time while they fail, and several after a success.
 * Otherwise the mirrors of thousands of agents would keep restarted members too busy to elect a leader. Confined to its loop.
 */
public final class RetryQueue {
    private static final int MAX_TURNS = 16;

    private final EventLoop loop;
    private final Backoff backoff;
    private final LongSupplier restMs;
    private final Map<Object, Runnable> waiting = new LinkedHashMap<>();
    private final Set<Object> running = new HashSet<>();
    private boolean succeeding;
    private long restEndNanos;
    private boolean paused;

    /** @param restMs a mirror whose watch has ended waits for once to twice this time */
    public RetryQueue(EventLoop loop, LongSupplier restMs) {
        this.loop = loop;
        this.restMs = restMs;
        this.restEndNanos = loop.nanoTime();
        this.backoff = new Backoff(KeyMirror.FIRST_BACKOFF_MS, KeyMirror.MAX_BACKOFF_MS, loop.random());
    }

    /** Returns the delay of a mirror whose watch has ended. The mirrors of one stream end together, and return together. */
    long restMs() {
        long nowNanos = loop.nanoTime();
        long ms = restMs.getAsLong();
        if (ms > 0 && nowNanos - restEndNanos > 0) {
            restEndNanos =
                    nowNanos + TimeUnit.MILLISECONDS.toNanos(ms + loop.random().nextLong(ms));
        }
        return Math.max(0, TimeUnit.NANOSECONDS.toMillis(restEndNanos - nowNanos));
    }

    /** Runs a retry when it is its turn. The turn lasts until {@link #succeeded}, {@link #failed} or {@link #leave}. */
    void add(Object mirror, Runnable retry) {
        waiting.put(mirror, retry);
        next();
    }

    void succeeded(Object mirror) {
        if (running.remove(mirror)) {
            succeeding = !waiting.isEmpty();
            backoff.reset();
            loop.run(this::next);
        }
    }

    void failed(Object mirror) {
        if (running.remove(mirror) && !paused) {
            succeeding = false;
            paused = true;
            loop.after(backoff.nextDelayMs(), () -> {
                paused = false;
                next();
            });
        }
    }

    void leave(Object mirror) {
        waiting.remove(mirror);
        if (running.remove(mirror)) {
            loop.run(this::next);
        }
    }

    private void next() {
        while (!paused && !waiting.isEmpty() && running.size() < (succeeding ? MAX_TURNS : 1)) {
            Object mirror = waiting.keySet().iterator().next();
            running.add(mirror);
            Objects.requireNonNull(waiting.remove(mirror)).run();
        }
    }
}
