package dev.rollcall.agent.adapters.kubernetes;

import java.time.Duration;
import java.util.List;

/**
 * @param cluster the name of the Kubernetes cluster in Rollcall
 * @param namespaces empty for all
 * @param maxEndpoints of all Services that opt in
 */
record SyncOptions(
        String cluster,
        List<String> namespaces,
        Direction direction,
        Duration expireAfter,
        int maxEndpoints,
        boolean hasUser) {
    /** As seen from Rollcall. */
    enum Direction {
        both,
        in,
        out
    }

    /** Returns the label that tells the slices of this sync from all others. */
    String manager() {
        return cluster + Slice.MANAGER_SUFFIX;
    }
}
