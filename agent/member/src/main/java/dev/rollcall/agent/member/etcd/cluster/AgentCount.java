package dev.rollcall.agent.member.etcd.cluster;

import dev.rollcall.agent.member.etcd.common.SharedComponents;
import java.util.concurrent.TimeUnit;

/**
 * Estimates the agents of the cluster. Each has a watch stream and a lease with instances, but other clients may have many of
 * either. Agents wait longer after an outage the more they are, and the leader awaits them by the same leases. Any thread.
 */
final class AgentCount {
    private static final long RECOUNT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final SharedComponents shared;
    private long leases;
    private long countedNanos;

    AgentCount(SharedComponents shared) {
        this.shared = shared;
        this.countedNanos = shared.runtime().nanoTime() - RECOUNT_NANOS;
    }

    synchronized long among(int members) {
        if (shared.runtime().nanoTime() - countedNanos >= RECOUNT_NANOS) {
            countedNanos = shared.runtime().nanoTime();
            leases = shared.store().leases().countWithInstances();
        }
        return Math.min(leases, shared.openStreams().watchStreams.sum() * members);
    }
}
