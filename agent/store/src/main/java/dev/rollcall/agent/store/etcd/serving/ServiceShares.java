package dev.rollcall.agent.store.etcd.serving;

import dev.rollcall.agent.store.port.DiscoveryKeys;
import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.registry.platform.heap.HeapPool;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.lease.LeaseTable;
import dev.rollcall.storage.mvcc.RangeUsage;
import dev.rollcall.storage.mvcc.RangeUsage.Size;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Refuses the writes of a service's user before the store is full. A share is relative to the free space, so the largest
 * user is refused first, however many there are. Thread-safe.
 */
final class ServiceShares {
    /**
     * A range below this fraction of the free space may grow whatever else its user holds. Otherwise one service could
     * block the others of a host whose user has several.
     */
    private static final int SMALL_RANGE_PART = 256;

    /** A user's leases may take this fraction of the free space. It is small because a restart forgets their owners. */
    private static final int LEASE_PART = 16;

    private final MemberInfo info;
    private final StoreViews store;
    private final Map<String, Size> pendingPuts = new HashMap<>();
    private final Map<String, Size> pendingLeases = new HashMap<>();

    ServiceShares(MemberInfo info, StoreViews store) {
        this.info = info;
        this.store = store;
    }

    /** What the services of a user hold; empty if it is not the user of a service. */
    Optional<Size> heldBy(String user) {
        RangeUsage usage = store.kv().usage();
        return DiscoveryKeys.writableBy(store.auth().state(), user).stream()
                .map(range -> usage.between(
                        range.getKey().toByteArray(), range.getRangeEnd().toByteArray()))
                .flatMap(Optional::stream)
                .reduce(Size::plus);
    }

    /**
     * Reserves space for puts, and returns the action that ends the reservation.
     *
     * @param held empty for the voters, which write for all services: each range has a share of its own then
     */
    synchronized Runnable reservePuts(String user, Optional<Size> held, List<PutRequest> puts) {
        Size cost = puts.stream()
                .map(put -> Size.ofRevision(put.getKey().size(), put.getValue().size(), true))
                .reduce(Size.ZERO, Size::plus);
        Size growth = growth(pendingPuts, user, cost);
        for (PutRequest put : puts) {
            Optional<Size> around = store.kv().usage().around(put.getKey().toByteArray());
            around.ifPresent(range -> check(user, held.orElse(range), range, growth));
        }
        return reserve(pendingPuts, user, cost);
    }

    private void check(String user, Size held, Size range, Size growth) {
        Size free = free(held).plus(growth.times(-1));
        Size after = held.plus(growth);
        // Deleting the keys must fit too. That adds up to half of their size to the index, and all of it to the file.
        Size needed = new Size(after.indexBytes() * 3 / 2, after.fileBytes() * 2);
        if (!fits(needed, free) && !fits(range.plus(growth).times(SMALL_RANGE_PART), free)) {
            String resource =
                    needed.indexBytes() > free.indexBytes() ? "memory" : "disk space or --quota-backend-bytes";
            String advice = "its keys and their old revisions take " + (held.indexBytes() >> 10)
                    + " KiB of the index and " + (held.fileBytes() >> 10)
                    + " KiB of the file. Delete keys and wait for the next compaction, or give the voters more ";
            throw refusal(user, advice + resource);
        }
    }

    /** Reserves space for a lease, and returns the action that ends the reservation. */
    synchronized Runnable reserveLease(String user) {
        Size cost = new Size(LeaseTable.LEASE_BYTES, Quota.LEASE_BYTES);
        int leases = store.leases().countOwnedBy(user);
        if (!fits(cost.times(leases).plus(growth(pendingLeases, user, cost)).times(LEASE_PART), free(Size.ZERO))) {
            throw refusal(user, "it has " + leases + " leases. Revoke some, or give the voters more memory");
        }
        return reserve(pendingLeases, user, cost);
    }

    /** Every other member may have accepted as much as this one, which sees that only when it is applied. */
    private Size growth(Map<String, Size> pending, String user, Size cost) {
        return pending.getOrDefault(user, Size.ZERO)
                .plus(cost)
                .times(store.members().rows().size());
    }

    /** @param held replaces the size of the file while that lags behind, until the next flush */
    private Size free(Size held) {
        // Small services can register even if another has filled the pool.
        long pool = Math.max(
                HeapPool.ofThisProcess().freeBytes(), HeapShares.ofThisProcess().poolReserveBytes());
        long quota = info.dbSizeQuotaBytes() > 0 ? info.dbSizeQuotaBytes() : Long.MAX_VALUE;
        return new Size(
                Math.min(info.indexQuotaBytes() - store.indexBytes(), pool),
                Math.min(quota, info.dbSizeDiskLimitBytes()) - Math.max(info.dbSizeInUseBytes(), held.fileBytes()));
    }

    private static boolean fits(Size size, Size free) {
        return size.indexBytes() <= free.indexBytes() && size.fileBytes() <= free.fileBytes();
    }

    private Runnable reserve(Map<String, Size> pending, String user, Size cost) {
        pending.merge(user, cost, Size::plus);
        return () -> {
            synchronized (this) {
                pending.merge(user, cost.times(-1), Size::plus);
                pending.remove(user, Size.ZERO);
            }
        };
    }

    private static EtcdException refusal(String user, String advice) {
        return EtcdException.exhausted(
                "rollcall: this write of user " + user + " exceeds a service's share of the store: " + advice);
    }
}
