package dev.rollcall.storage.lease;

import dev.rollcall.storage.row.LeaseRow;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * All leases and their attached keys. Replicated: equal on all members at the same applied index. Any thread may read;
 * only the apply thread writes.
 */
public final class LeaseTable {
    private static final byte[] INSTANCES = "rollcall/instances/".getBytes(StandardCharsets.US_ASCII);

    /** Measured heap use of a lease, here and in the leader's {@link Lessor}. */
    public static final int LEASE_BYTES = 340;

    /** Heap use of an attached key, from the object layout. */
    public static final int KEY_BYTES = 60;

    /** A lease, its keys and its deadline. */
    static final class Lease {
        final LeaseRow row;
        private final ConcurrentSkipListSet<byte[]> keys = new ConcurrentSkipListSet<>(Arrays::compareUnsigned);
        /** Tick of the {@link Lessor}, which alone writes it. Meaningless unless this member is the leader. */
        volatile long deadline;

        private @Nullable String owner;

        private Lease(LeaseRow row) {
            this.row = row;
        }

        boolean hasInstances() {
            byte[] key = keys.ceiling(INSTANCES);
            return key != null
                    && Arrays.equals(key, 0, Math.min(key.length, INSTANCES.length), INSTANCES, 0, INSTANCES.length);
        }
    }

    private record Expiry(long id, long deadline) {}

    private volatile ConcurrentSkipListMap<Long, Lease> leases = new ConcurrentSkipListMap<>();
    private final LeaseCounts counts = new LeaseCounts();
    private final AtomicLong bytes = new AtomicLong();
    /** Number of leases by user. Owners are not stored, so leases from a state file have none. */
    private final ConcurrentSkipListMap<String, Integer> owned = new ConcurrentSkipListMap<>();

    /** The lease and its current keys, or null. */
    public @Nullable LeaseView view(long id) {
        Lease lease = leases.get(id);
        return lease == null ? null : new LeaseView(lease.row, new ArrayList<>(lease.keys));
    }

    /** The lease, or null. */
    public @Nullable LeaseRow get(long id) {
        Lease lease = leases.get(id);
        return lease == null ? null : lease.row;
    }

    public LeaseCounts counts() {
        return counts;
    }

    public boolean contains(long id) {
        return leases.containsKey(id);
    }

    /** Ids of all leases, ascending. */
    public List<Long> ids() {
        return new ArrayList<>(leases.keySet());
    }

    /** Ids of all leases. On the leader they are ordered by expiry; elsewhere the order is undefined. */
    public List<Long> idsByExpiry() {
        // Deadlines are copied first because renewals change them during the sort.
        return leases.values().stream()
                .map(lease -> new Expiry(lease.row.id(), lease.deadline))
                .sorted(Comparator.comparingLong(Expiry::deadline))
                .map(Expiry::id)
                .toList();
    }

    /** Number of leases. Takes linear time. */
    public int size() {
        return leases.size();
    }

    /** Estimated heap use. */
    public long bytes() {
        return bytes.get();
    }

    /** All leases, ordered by id. */
    public List<LeaseRow> rows() {
        return leases.values().stream().map(lease -> lease.row).toList();
    }

    /** The keys of a lease, which change with it; null if there is no such lease. */
    public @Nullable NavigableSet<byte[]> keys(long id) {
        Lease lease = leases.get(id);
        return lease == null ? null : Collections.unmodifiableNavigableSet(lease.keys);
    }

    /** Counts the leases that have an instance of a service. It visits all leases. */
    public long countWithInstances() {
        return leases.values().stream().filter(Lease::hasInstances).count();
    }

    /** Number of keys attached to a lease, at most {@code limit}; 0 if there is no such lease. */
    int countKeys(long id, int limit) {
        Lease lease = leases.get(id);
        return lease == null ? 0 : (int) lease.keys.stream().limit(limit).count();
    }

    public void grant(LeaseRow row) {
        if (leases.putIfAbsent(row.id(), new Lease(row)) != null) {
            throw new IllegalStateException("lease " + row.id() + " is already granted");
        }
        bytes.addAndGet(LEASE_BYTES);
    }

    /** Notes the user that was granted a new lease. */
    public void setOwner(long id, String user) {
        owned.merge(user, 1, Integer::sum);
        existing(id).owner = owned.ceilingKey(user); // one string for all its leases
    }

    /** Number of a user's leases that were granted since the state was loaded. */
    public int countOwnedBy(String user) {
        return owned.getOrDefault(user, 0);
    }

    /** Removes a lease. Its keys must have been deleted before. */
    public void remove(long id) {
        Lease removed = leases.remove(id);
        if (removed == null || !removed.keys.isEmpty()) {
            throw new IllegalStateException("lease " + id + " is unknown, or still has keys");
        }
        bytes.addAndGet(-LEASE_BYTES);
        if (removed.owner != null) {
            owned.computeIfPresent(removed.owner, (user, count) -> count == 1 ? null : count - 1);
        }
    }

    /** Replaces the content with that of another table, which must not be used afterwards. Apply thread. */
    public void adopt(LeaseTable next) {
        leases = next.leases;
        owned.clear();
        bytes.set(next.bytes());
    }

    public void attach(long id, byte[] key) {
        if (existing(id).keys.add(key)) {
            bytes.addAndGet(KEY_BYTES);
        }
    }

    public void detach(long id, byte[] key) {
        if (existing(id).keys.remove(key)) {
            bytes.addAndGet(-KEY_BYTES);
        }
    }

    /**
     * The lease.
     *
     * @throws IllegalStateException if there is no such lease
     */
    Lease existing(long id) {
        Lease lease = leases.get(id);
        if (lease == null) {
            throw new IllegalStateException("lease " + id + " does not exist");
        }
        return lease;
    }
}
