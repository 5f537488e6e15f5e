package dev.rollcall.agent.store.etcd.watch;

import dev.rollcall.storage.lease.LeaseTable;
import java.util.List;
import java.util.Map;

/**
 * Tells the watchers of some instances that their agent is missing, or that it has returned.
 *
 * @param keys those of the instances
 */
public record AgentNotice(boolean missing, List<byte[]> keys) {
    /** Limit of the keys in one notice. Further instances leave with their leases. */
    private static final int MAX_KEYS = 4_000;

    /** So one large agent cannot use up a notice. */
    private static final int MAX_KEYS_OF_LEASE = 1_000;

    /** @param missingByLease whether the holder of each lease is missing */
    public static AgentNotice of(boolean missing, Map<Long, Boolean> missingByLease, LeaseTable leases) {
        List<byte[]> keys = missingByLease.entrySet().stream()
                .filter(lease -> lease.getValue() == missing)
                .flatMap(lease -> leases.marksOf(lease.getKey()).limit(MAX_KEYS_OF_LEASE))
                .limit(MAX_KEYS)
                .toList();
        return new AgentNotice(missing, keys);
    }
}
