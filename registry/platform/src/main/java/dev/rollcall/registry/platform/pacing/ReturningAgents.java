package dev.rollcall.registry.platform.pacing;

/**
 * The leader's rule for waiting: instances expire only one TTL after the voters last had agents waiting. While voters are that
 * busy, a missing renewal says little about its agent. It belongs to one term. Times are milliseconds of one clock that starts at 0.
 */
public final class ReturningAgents {
    /** After this time without waiting agents, the next wait has a limit of its own. */
    private static final long CALM_MS = 10_000;

    private final long electedMs;
    private final Crowd inherited;
    private long returned;
    private long firstMs = Long.MIN_VALUE / 2;
    private long lastMs = firstMs;

    /** @param inherited the leases with instances at the election */
    public ReturningAgents(long electedMs, Crowd inherited) {
        this.electedMs = electedMs;
        this.inherited = inherited;
    }

    /** Notes that agents are waiting now. */
    public void waiting(long nowMs) {
        if (nowMs - lastMs > CALM_MS) {
            firstMs = nowMs;
        }
        lastMs = nowMs;
    }

    /**
     * Notes the first renewal of an inherited lease with instances. Holders renew after a third of the TTL, so one that has taken
     * half of it has waited too, for its connection.
     */
    public void returned(long nowMs, long ttlMs) {
        returned++;
        if (nowMs - electedMs > ttlMs / 2) {
            waiting(nowMs);
        }
    }

    /**
     * Returns the time before which an overdue lease with instances does not expire. Until a quarter of the agents have returned, they
     * count as waiting, because voters that have just started can be too busy to queue them.
     */
    public long earliestExpiryMs(long nowMs, long ttlMs, Crowd crowd) {
        long limitMs = electedMs + inherited.maxExpiryDelayMs();
        long forAllMs = returned < inherited.agents() / 4 ? Math.min(nowMs + ttlMs, limitMs) : 0;
        return Math.max(forAllMs, Math.min(lastMs + ttlMs, firstMs + crowd.maxExpiryDelayMs()));
    }
}
