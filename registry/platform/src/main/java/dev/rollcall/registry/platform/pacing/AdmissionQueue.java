package dev.rollcall.registry.platform.pacing;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Lets a bounded number of agents catch up at one voter at a time, in the order of their arrival. The queue holds no call back:
 * an agent asks before it catches up, so its renewals and the calls of other clients never wait here. Thread-safe.
 *
 * <p>Time is counted in {@link #tick}s, which wait for the voter as a call does. Late ticks reduce the slots, so that a renewal
 * waits little on a slow voter too, and they make no agent look idle. A connection has one place, however often it asks.
 */
public final class AdmissionQueue {
    /** Agents that catch up at the same time, while the voter keeps up. */
    public static final int MAX_SLOTS = 32;

    public static final long TICK_MS = 500;

    /** A tick that is later halves the slots, and any other doubles them. */
    private static final long LATE_MS = 250;

    /** An admitted agent that makes no call for this long may be frozen. It loses its slot, and can still finish. */
    private static final int IDLE_TICKS = 3;

    /** The same for one that keeps calling. */
    private static final int MAX_TICKS = 120;

    /** A shorter wait is part of ordinary operation. */
    private static final int LONG_WAIT_TICKS = 2;

    private final Map<Object, Place> waiting = new LinkedHashMap<>();
    private final Map<Object, Place> admitted = new HashMap<>();
    private volatile boolean ticking;
    private int slots = MAX_SLOTS;
    private long now;
    private long admissions;

    /** What the owner has to do after a {@link #tick}. */
    public enum Load {
        /** No agent waits or catches up, and the ticks end. */
        NONE,
        SHORT_WAIT,
        /** The leader has to know it; see {@link ReturningAgents}. */
        LONG_WAIT
    }

    private static final class Place {
        final List<Runnable> requests = new ArrayList<>(1);
        /** The tick of its arrival, and later that of its admission. */
        long since;

        long lastCall;
    }

    /**
     * Adds a request, which lasts until {@link #leave}.
     *
     * @param admit runs once when the agent may catch up, and must not call this queue
     * @return whether the owner has to start the {@link AdmissionTicks}
     */
    public synchronized boolean enter(Object connection, Runnable admit) {
        Place place = admitted.get(connection);
        if (place != null) {
            place.requests.add(admit);
            admit.run();
            return false;
        }
        place = waiting.computeIfAbsent(connection, first -> new Place());
        place.since = place.requests.isEmpty() ? now : place.since;
        place.requests.add(admit);
        admitNext();
        boolean begins = !ticking;
        ticking = true;
        return begins;
    }

    /** Ends a request, because the agent has caught up or is gone. */
    public synchronized void leave(Object connection, Runnable admit) {
        Map<Object, Place> places = admitted.containsKey(connection) ? admitted : waiting;
        Place place = places.get(connection);
        if (place != null && place.requests.remove(admit) && place.requests.isEmpty()) {
            places.remove(connection);
            admitNext();
        }
    }

    /** Notes a call on a connection. It costs nothing while the queue is not in use. */
    public void called(Object connection) {
        if (ticking) {
            synchronized (this) {
                Place place = admitted.get(connection);
                if (place != null) {
                    place.lastCall = now;
                }
            }
        }
    }

    /**
     * Advances the time. The next tick is due {@link #TICK_MS} later, unless the result is {@link Load#NONE}.
     *
     * @param lateMs for how long this one has waited for the voter
     */
    public synchronized Load tick(long lateMs) {
        now++;
        slots = lateMs > LATE_MS ? Math.max(1, slots / 2) : Math.min(MAX_SLOTS, 2 * slots);
        admitted.values().removeIf(place -> now - place.lastCall > IDLE_TICKS || now - place.since > MAX_TICKS);
        admitNext();
        ticking = !admitted.isEmpty();
        if (!ticking) {
            slots = MAX_SLOTS;
            return Load.NONE;
        }
        long firstSince = waiting.isEmpty() ? now : waiting.values().iterator().next().since;
        return now - firstSince >= LONG_WAIT_TICKS ? Load.LONG_WAIT : Load.SHORT_WAIT;
    }

    private void admitNext() {
        while (!waiting.isEmpty() && admitted.size() < slots) {
            Map.Entry<Object, Place> first = waiting.entrySet().iterator().next();
            Place place = first.getValue();
            admitted.put(first.getKey(), place);
            waiting.remove(first.getKey());
            place.since = now;
            place.lastCall = now;
            admissions++;
            place.requests.forEach(Runnable::run);
        }
    }

    /** Returns the number of agents that wait. */
    public synchronized int waiting() {
        return waiting.size();
    }

    /** Returns how many agents have been admitted so far. */
    public synchronized long admissions() {
        return admissions;
    }
}
