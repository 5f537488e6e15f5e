package dev.rollcall.agent.store.etcd.cluster;

import dev.rollcall.agent.store.etcd.serving.SharedComponents;

/**
 * Estimates the agents of the cluster. Each has a watch stream and a lease with instances, but other clients may have many of
 * either. Those that wait for admission may have no lease yet. Any thread.
 */
record AgentCount(SharedComponents shared) {
    long among(int members) {
        long withLease = Math.min(
                shared.store().leases().countMarked(),
                shared.openStreams().watchStreams.sum() * members);
        return withLease + shared.admissions().waiting();
    }
}
