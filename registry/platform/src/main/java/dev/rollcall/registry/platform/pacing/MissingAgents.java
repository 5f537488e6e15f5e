package dev.rollcall.registry.platform.pacing;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * The leader's list of the leases with instances whose holder is missing: its connection has closed, or its renewal is overdue. The
 * agents that use those instances get a notice and probe them. Nothing is stored, so a notice ends by itself unless it is repeated. Times
 * are milliseconds of one clock that starts at 0. Confined to one thread.
 *
 * <p>New notices have a budget. When hundreds of agents are missing at once, most of their instances leave with their leases.
 */
public final class MissingAgents {
    /** For how long a notice applies. It outlasts an election, after which the next leader finds the same leases overdue. */
    public static final long NOTICE_MS = 10_000;

    /** A lease that could not be added is due again after this time. */
    public static final long RETRY_MS = 1_000;

    /** The agents of a voter that has just died are still moving their watches. Each further pause is three times as long. */
    private static final long FIRST_REPEAT_MS = 250;

    private static final long MAX_REPEAT_MS = 4_000;

    /** By how much a renewal may be later than usual. */
    private static final long TOLERANCE_MS = 600;

    private static final int BURST = 32;
    private static final long MS_PER_LEASE = 250;
    private static final int MAX_LEASES = 256;

    private final Set<Long> missing = new LinkedHashSet<>();
    /** The notices that are due: whether the holder of each lease is missing. */
    private final Map<Long, Boolean> due = new LinkedHashMap<>();

    /** When the budget has paid for all leases so far. */
    private long paidMs = Long.MIN_VALUE;

    private long repeatMs;
    private long pauseMs;

    /**
     * Returns the time without a renewal after which a holder is missing. Agents renew after a third of the TTL. Another program that takes
     * longer is missing only once.
     *
     * @param lastIntervalMs between its last two renewals; 0 if it is unknown
     */
    public static long overdueAfterMs(long ttlMs, long lastIntervalMs) {
        return Math.max(ttlMs / 3, lastIntervalMs) + TOLERANCE_MS;
    }

    /** Adds a lease, or returns false if the budget is used up. */
    public boolean add(long lease, long nowMs) {
        if (missing.contains(lease)) {
            return true;
        }
        long nextPaidMs = Math.max(paidMs, nowMs) + MS_PER_LEASE;
        if (nextPaidMs > nowMs + BURST * MS_PER_LEASE || missing.size() >= MAX_LEASES) {
            return false;
        }
        paidMs = nextPaidMs;
        if (missing.isEmpty()) {
            pauseMs = FIRST_REPEAT_MS;
            repeatMs = nowMs + pauseMs;
        }
        missing.add(lease);
        due.put(lease, true);
        return true;
    }

    /** The holder of a lease has renewed it. */
    public void renewed(long lease) {
        if (!missing.isEmpty() && missing.remove(lease)) {
            due.put(lease, false);
        }
    }

    /** A lease no longer exists. */
    public void ended(long lease) {
        missing.remove(lease);
        due.remove(lease);
    }

    /** Returns the notices to send now: for each lease, whether its holder is missing or has returned. */
    public Map<Long, Boolean> takeNotices(long nowMs) {
        if (!missing.isEmpty() && nowMs >= repeatMs) {
            pauseMs = Math.min(MAX_REPEAT_MS, 3 * pauseMs);
            repeatMs = nowMs + pauseMs;
            missing.forEach(lease -> due.put(lease, true));
        }
        if (due.isEmpty()) {
            return Map.of();
        }
        Map<Long, Boolean> notices = new LinkedHashMap<>(due);
        due.clear();
        return notices;
    }
}
