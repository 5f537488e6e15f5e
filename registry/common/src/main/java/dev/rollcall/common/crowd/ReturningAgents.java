package dev.rollcall.common.crowd;

/**
 * The leader's rule for waiting: instances expire only one TTL after the voters last had agents waiting. While voters are that
 * busy, a missing renewal says little about its agent. Times are milliseconds of one clock that starts at 0.
 */
public final class ReturningAgents {
    /** After this time without waiting agents, the next wait has a limit of its own. */
    private static final long CALM_MS = 10_000;

    private long firstMs = Long.MIN_VALUE / 2;
    private long lastMs = firstMs;

    /** Notes that agents are waiting now. */
    public void waiting(long nowMs) {
        if (nowMs - lastMs > CALM_MS) {
            firstMs = nowMs;
        }
        lastMs = nowMs;
    }

    /**
     * Notes the first renewal of a lease with instances after an election. Holders renew after a third of the TTL, so one that has
     * taken half of it has waited too: for its connection, or as an agent of an earlier release for its time to return.
     */
    public void returned(long nowMs, long electedMs, long ttlMs) {
        if (nowMs - electedMs > ttlMs / 2) {
            waiting(nowMs);
        }
    }

    /** Returns the time before which a lease with instances does not expire. */
    public long earliestExpiryMs(long ttlMs, Crowd crowd) {
        return Math.min(lastMs + ttlMs, firstMs + crowd.maxExpiryDelayMs());
    }
}
