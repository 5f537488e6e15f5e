package dev.rollcall.registry.core.history;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Combines the changes of instances that change too often. The first {@link #MAX_EVENTS} changes within a minute are
 * recorded one by one, the following ones as one event that is written again with each change.
 */
final class FrequentChanges {
    static final int MAX_EVENTS = 10;
    static final long PERIOD_MS = 60_000;

    private final Map<String, Period> periods = new HashMap<>();
    private long cleanedMs;

    /** The changes of one instance since a time. */
    private record Period(
            long beginMs, int events, @Nullable HistoryEvent combined) {
        boolean isOver(long nowMs) {
            return nowMs - beginMs >= PERIOD_MS;
        }

        Period plus(HistoryEvent event) {
            HistoryEvent all = combined == null ? event : combined.plus(event);
            return new Period(beginMs, events + 1, events < MAX_EVENTS ? null : all);
        }
    }

    /**
     * Counts a change. Returns null if it is recorded by itself. Otherwise returns the combined event, which has the
     * sequence of the first change that it contains.
     *
     * @param event the change as an event of its own
     */
    @Nullable
    HistoryEvent combine(HistoryEvent event) {
        long nowMs = event.timeMs();
        if (nowMs - cleanedMs >= PERIOD_MS) {
            periods.values().removeIf(period -> period.isOver(nowMs));
            cleanedMs = nowMs;
        }
        String name = event.change().service() + "/" + event.change().instance();
        Period period = periods.get(name);
        if (period == null && periods.size() >= HistoryMemory.MAX_ENTRIES) {
            return null;
        }
        Period next = (period == null || period.isOver(nowMs) ? new Period(nowMs, 0, null) : period).plus(event);
        periods.put(name, next);
        return next.combined();
    }
}
