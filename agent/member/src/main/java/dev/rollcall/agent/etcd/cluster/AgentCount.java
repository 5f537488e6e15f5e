package dev.rollcall.agent.etcd.cluster;

import dev.rollcall.agent.etcd.common.OpenStreams;
import dev.rollcall.agent.etcd.common.StoreViews;
import java.util.concurrent.TimeUnit;

/**
 * Estimates the agents of the cluster. Each has a watch stream and a lease with instances, but other clients may have many of
 * either. Agents wait longer after an outage the more they are, and the leader awaits them by the same leases. Any thread.
 */
final class AgentCount {
    private static final long RECOUNT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final StoreViews store;
    private final OpenStreams streams;
    private long leases;
    private long countedNanos = System.nanoTime() - RECOUNT_NANOS;

    AgentCount(StoreViews store, OpenStreams streams) {
        this.store = store;
        this.streams = streams;
    }

    synchronized long among(int members) {
        if (System.nanoTime() - countedNanos >= RECOUNT_NANOS) {
            countedNanos = System.nanoTime();
            leases = store.leases().countWithInstances();
        }
        return Math.min(leases, streams.watchStreams.sum() * members);
    }
}
