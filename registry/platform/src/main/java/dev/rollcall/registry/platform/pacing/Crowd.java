package dev.rollcall.registry.platform.pacing;

/**
 * The number of agents of a cluster, with every time and limit that depends on it.
 *
 * @param agents an estimate; 0 if the store does not tell it, and at a voter
 */
public record Crowd(long agents) {
    /**
     * Time limit of a call that an agent would have to repeat. It is a last resort: the connection notices a silent voter within
     * seconds, and a voter ends the calls that it cannot serve.
     */
    public static final long CATCH_UP_TIMEOUT_MS = 60_000;

    public static final Crowd NONE = new Crowd(0);

    /** About the processor time in which the voters serve the return of one agent without a queue. */
    public static final long JITTER_MS_PER_AGENT = 8;

    private static final long MANY = 200;

    public Crowd {
        agents = Math.max(0, Math.min(Integer.MAX_VALUE, agents));
    }

    /** Returns the estimate after a voter has reported a number. It falls slowly, because a restarted voter has few agents at first. */
    public Crowd after(long reported) {
        return new Crowd(Math.max(reported, agents * 3 / 4));
    }

    /** Whether the voters bear it that all agents act at once. */
    public boolean isSmall() {
        return agents < MANY;
    }

    /** Returns the time over which the agents distribute a call that all of them make after the same event. */
    public long jitterMs() {
        return Math.min(40_000, agents * JITTER_MS_PER_AGENT);
    }

    /** Returns the shortest interval of a routine call. Up to 2,500 agents make 31 of them a second together. */
    public long routineMs() {
        return Math.min(80_000, 32 * agents);
    }

    /** Returns the shortest interval of an agent's probes of one endpoint. It gets 62 a second, with random peaks below 100. */
    public long endpointProbeMs() {
        return 16 * agents;
    }

    /** Returns the time over which the users of an endpoint distribute their first probe after its agent has gone missing. */
    public long firstProbeMs() {
        return 2 * agents;
    }

    /** Returns the time in which the agents that are still running return and register after an outage. */
    public long returnMs() {
        return 10_000 + maxReconnectMs() + jitterMs();
    }

    /** Returns the first back-off after a failed connection. Faster attempts of thousands would slow down a voter that starts. */
    public long reconnectMs() {
        return Math.max(100, Math.min(5_000, agents));
    }

    /** Returns the longest back-off for one voter. While all voters are down, up to 5,000 agents try each 330 times a second. */
    public long maxReconnectMs() {
        return Math.max(5_000, Math.min(15_000, 3 * agents));
    }

    /** Returns how much longer the first renewal of a lease with an unknown TTL may take, because many agents connect at once. */
    public long firstRenewalDelayMs() {
        return isSmall() ? 0 : 4_000;
    }

    /** Returns how much longer an agent waits for a response before it probes the voter, which the probes of many would slow down. */
    public long voterProbeDelayMs() {
        return isSmall() ? 0 : 1_000;
    }

    /** Returns the silence after a probe at which an agent moves its watches. Many that move are a queue at the other voters. */
    public long voterSuspectMs() {
        return isSmall() ? 500 : 2_000;
    }

    /**
     * Returns the time over which client agents stand for an election that no member has won. Two stand in each second, so that slow
     * voters do not get the writes of all.
     */
    public long candidacyMs() {
        return isSmall() ? 0 : Math.min(300_000, 500 * agents);
    }

    /**
     * Returns the time over which agents distribute a list of all records. Those grow with the agents too, so the store sends the same
     * number of records in each second at any size.
     */
    public long registryListMs() {
        return Math.min(3_600_000, agents * agents / 20);
    }

    /** Returns the limit of the wait of {@link ReturningAgents}. */
    public long maxExpiryDelayMs() {
        return Math.min(300_000, 100 * agents);
    }
}
