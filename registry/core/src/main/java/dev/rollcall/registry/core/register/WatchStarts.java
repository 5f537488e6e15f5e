package dev.rollcall.registry.core.register;

import dev.rollcall.registry.platform.loop.EventLoop;
import java.util.ArrayList;
import java.util.List;

/**
 * Starts the watches of new instances. During a burst of registrations they start together, once a second, which is cheaper
 * than a round trip for each. A watch begins at the revision of the write, so it misses nothing. Confined to its loop.
 */
final class WatchStarts {
    /** Watches of an interval that start at once. */
    static final int IMMEDIATE = 8;

    private static final long INTERVAL_MS = 1_000;

    private final EventLoop loop;
    private final List<Runnable> waiting = new ArrayList<>();
    private int inInterval;

    WatchStarts(EventLoop loop) {
        this.loop = loop;
    }

    void add(Runnable start) {
        if (inInterval++ == 0) {
            loop.after(INTERVAL_MS, this::endInterval);
        }
        if (inInterval <= IMMEDIATE) {
            start.run();
        } else {
            waiting.add(start);
        }
    }

    private void endInterval() {
        inInterval = 0;
        waiting.forEach(Runnable::run);
        waiting.clear();
    }
}
