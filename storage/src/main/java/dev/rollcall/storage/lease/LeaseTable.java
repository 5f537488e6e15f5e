package dev.rollcall.storage.lease;

import dev.rollcall.storage.row.LeaseRow;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All leases and their attached keys. Replicated: equal on all members at the same applied index. Any thread may read;
 * only the apply thread writes.
 */
public final class LeaseTable {

    /** Most heap use of a lease, here and in the leader's {@link Lessor}. */
    public static final int LEASE_BYTES = 340;

    /** Most heap use of an attached key. The estimate of the index covers the copy of its bytes. */
    public static final int KEY_BYTES = 60;

    private record Expiry(long id, long deadline) {}

    private volatile ConcurrentSkipListMap<Long, Lease> leases = new ConcurrentSkipListMap<>();
    private final LeaseCounts counts = new LeaseCounts();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong marked = new AtomicLong();
    /** Number of leases by user. Owners are not stored, so leases from a state file have none. */
    private final ConcurrentSkipListMap<String, Integer> owned = new ConcurrentSkipListMap<>();

    private final Predicate<byte[]> marks;

    /** @param marks whether a key marks its lease; see {@link LeaseHolders} */
    public LeaseTable(Predicate<byte[]> marks) {
        this.marks = marks;
    }

    /** The lease and its current keys, or null. */
    public @Nullable LeaseView view(long id) {
        Lease lease = leases.get(id);
        return lease == null ? null : new LeaseView(lease.row(), new ArrayList<>(lease.keys.asSet()));
    }

    /** The lease, or null. */
    public @Nullable LeaseRow get(long id) {
        Lease lease = leases.get(id);
        return lease == null ? null : lease.row();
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
                .map(lease -> new Expiry(lease.id, lease.deadline))
                .sorted(Comparator.comparingLong(Expiry::deadline))
                .map(Expiry::id)
                .toList();
    }

    /** Number of leases. */
    public int size() {
        return leases.size();
    }

    /** Estimated heap use. */
    public long bytes() {
        return bytes.get();
    }

    /** All leases, ordered by id. */
    public List<LeaseRow> rows() {
        return leases.values().stream().map(Lease::row).toList();
    }

    /** The keys of a lease; null if there is no such lease. */
    public @Nullable NavigableSet<byte[]> keys(long id) {
        Lease lease = leases.get(id);
        return lease == null ? null : Collections.unmodifiableNavigableSet(lease.keys.asSet());
    }

    /** The keys that mark a lease. */
    public Stream<byte[]> marksOf(long id) {
        Lease lease = leases.get(id);
        return lease == null ? Stream.empty() : lease.keys.asSet().stream().filter(marks);
    }

    /** Number of marked leases. */
    public long countMarked() {
        return marked.get();
    }

    /** The marked leases with these ids and those between. Apply thread. */
    public LongStream markedBetween(long first, long last) {
        return leases.subMap(first, true, last, true).values().stream()
                .filter(lease -> lease.marks > 0)
                .mapToLong(lease -> lease.id);
    }

    @Nullable
    Lease find(long id) {
        return leases.get(id);
    }

    /** The leases from this id on, in the order of their ids. */
    Iterator<Lease> from(long id) {
        return leases.tailMap(id).values().iterator();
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
        if (removed == null || removed.keyCount > 0) {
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
        marked.set(next.countMarked());
    }

    public void attach(long id, byte[] key) {
        Lease lease = existing(id);
        if (!lease.keys.contains(key)) {
            lease.keys = lease.keys.with(key);
            count(lease, key, 1);
        }
    }

    public void detach(long id, byte[] key) {
        Lease lease = existing(id);
        if (lease.keys.contains(key)) {
            lease.keys = lease.keys.without(key);
            count(lease, key, -1);
        }
    }

    /** Adds the mod revision of a key to the digest of its lease, or subtracts it. Does nothing for the lease 0. */
    public void countRevision(long id, long modRevision, int sign) {
        if (id != 0) {
            Lease lease = existing(id);
            long next = lease.digest + sign * modRevision * modRevision * modRevision;
            lease.digest = next;
        }
    }

    /**
     * The sum of the cubes of the mod revisions of a lease's keys, with which its holder can verify all of them at once. In a plain
     * sum, a put and a deletion could cancel out. It is 0 if there is no such lease.
     */
    public long digest(long id) {
        Lease lease = leases.get(id);
        return lease == null ? 0 : lease.digest;
    }

    private void count(Lease lease, byte[] key, int change) {
        bytes.addAndGet((long) change * KEY_BYTES);
        lease.keyCount += change;
        if (marks.test(key)) {
            int before = Integer.signum(lease.marks);
            lease.marks += change;
            marked.addAndGet(Integer.signum(lease.marks) - before);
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
