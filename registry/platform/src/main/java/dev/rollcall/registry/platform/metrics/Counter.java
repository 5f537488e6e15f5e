package dev.rollcall.registry.platform.metrics;

import java.util.concurrent.atomic.LongAdder;

/** A counter. Thread-safe. */
public final class Counter {
    private final LongAdder count = new LongAdder();

    Counter() {}

    /** Adds 1. */
    public void increment() {
        count.increment();
    }

    /** Adds a number; negative numbers are ignored, because a counter never decreases. */
    public void add(long times) {
        if (times > 0) {
            count.add(times);
        }
    }

    /** Returns the current count. */
    public long count() {
        return count.sum();
    }
}
