package dev.rollcall.net.store;

import dev.rollcall.net.Backoff;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Lets many {@link KeyMirror}s of one agent try again in turn: one at a time while they fail, and more with each success.
 * Otherwise the mirrors of thousands of agents would keep restarted members too busy to elect a leader. Confined to its loop.
 */
public final class RetryQueue {
    private static final int SUCCESSES_PER_TURN = 10;
    private static final int MAX_TURNS = 16;

    private final EventLoop loop;
    private final Backoff backoff;
    private final Map<Object, Runnable> waiting = new LinkedHashMap<>();
    private final Set<Object> running = new HashSet<>();
    private int successes;
    private boolean paused;

    public RetryQueue(EventLoop loop) {
        this.loop = loop;
        this.backoff = new Backoff(KeyMirror.FIRST_BACKOFF_MS, KeyMirror.MAX_BACKOFF_MS, loop.random());
    }

    /** Runs a retry when it is its turn. The turn lasts until {@link #succeeded}, {@link #failed} or {@link #leave}. */
    void add(Object mirror, Runnable retry) {
        waiting.put(mirror, retry);
        next();
    }

    void succeeded(Object mirror) {
        if (running.remove(mirror)) {
            successes = waiting.isEmpty() ? 0 : successes + 1;
            backoff.reset();
            loop.run(this::next);
        }
    }

    void failed(Object mirror) {
        if (running.remove(mirror) && !paused) {
            successes = 0;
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
        while (!paused
                && !waiting.isEmpty()
                && running.size() < Math.min(MAX_TURNS, 1 + successes / SUCCESSES_PER_TURN)) {
            Object mirror = waiting.keySet().iterator().next();
            running.add(mirror);
            Objects.requireNonNull(waiting.remove(mirror)).run();
        }
    }
}
