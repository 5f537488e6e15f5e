package dev.rollcall.registry.history;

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
    private static final class Period {
        private final long beginMs;
        private int events;
        private @Nullable HistoryEvent combined;

        private Period(long beginMs) {
            this.beginMs = beginMs;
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
            periods.values().removeIf(period -> isOver(period, nowMs));
            cleanedMs = nowMs;
        }
        String name = event.change().service() + "/" + event.change().instance();
        Period period = periods.get(name);
        if (period == null && periods.size() >= HistoryMemory.MAX_ENTRIES) {
            return null;
        }
        if (period == null || isOver(period, nowMs)) {
            period = new Period(nowMs);
            periods.put(name, period);
        }
        if (++period.events <= MAX_EVENTS) {
            return null;
        }
        period.combined = period.combined == null ? event : period.combined.plus(event);
        return period.combined;
    }

    private static boolean isOver(Period period, long nowMs) {
        return nowMs - period.beginMs >= PERIOD_MS;
    }
}
