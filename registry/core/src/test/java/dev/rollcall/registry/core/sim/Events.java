package dev.rollcall.registry.core.sim;

import java.util.Comparator;
import java.util.PriorityQueue;

/** The virtual clock, and the events that are due later. Events of the same time run in the order of their creation. */
final class Events {
    private record Event(long dueMs, long number, Runnable action) {}

    private final PriorityQueue<Event> queue =
            new PriorityQueue<>(Comparator.comparingLong(Event::dueMs).thenComparingLong(Event::number));
    private long nowMs;
    private long created;

    long nowMs() {
        return nowMs;
    }

    long created() {
        return created;
    }

    void after(long delayMs, Runnable action) {
        queue.add(new Event(nowMs + delayMs, created++, action));
    }

    /** Runs the events of a period. */
    void run(long durationMs) {
        long endMs = nowMs + durationMs;
        while (!queue.isEmpty() && queue.element().dueMs() <= endMs) {
            Event event = queue.remove();
            nowMs = event.dueMs();
            event.action().run();
        }
        nowMs = endMs;
    }
}
