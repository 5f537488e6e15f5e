package dev.rollcall.raft.sim;

import java.util.PriorityQueue;

/**
 * Event queue with simulated time in microseconds. Events due at the same time run in the order in which they were
 * added.
 */
public final class Timeline {
    private record Event(long at, long order, Runnable action) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            int byTime = Long.compare(at, other.at);
            return byTime != 0 ? byTime : Long.compare(order, other.order);
        }
    }

    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private long now;
    private long order;

    public long now() {
        return now;
    }

    public void after(long micros, Runnable action) {
        events.add(new Event(now + Math.max(0, micros), order++, action));
    }

    /** Runs all events due until this time, and advances the time to it. */
    public void runUntil(long micros) {
        for (Event next = events.peek(); next != null && next.at <= micros; next = events.peek()) {
            events.remove();
            now = next.at;
            next.action.run();
        }
        now = micros;
    }
}
