package dev.rollcall.storage.lease;

import dev.rollcall.storage.row.LeaseRow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Lease timers of the leader. Determines which leases have expired. Owned by the apply thread.
 *
 * <p>Time is counted in ticks of 10 ms. Missed ticks are not made up for, so a paused leader extends leases and never
 * shortens them. A lease expires only after its full TTL has passed since its grant, its last renewal or the start of
 * this leader's term. Expiry alone changes no state: the leases returned by {@link #tick} must be revoked through the
 * log, and are <em>expiring</em> until {@link #expiryDone}.
 *
 * <p>Mass expiry is throttled, so that it does not starve other writes: a burst of {@value #EXPIRY_BURST_KEYS} keys,
 * then {@value #EXPIRY_KEYS_PER_TICK} keys a tick. An expired lease can still be renewed until it is returned by
 * {@link #tick}.
 *
 * <p>A renewal only moves the deadline. The timer is moved in the queue when its old position is due, so a renewal
 * costs one map lookup.
 *
 * <p>A timer is also due when a renewal is overdue. The {@link LeaseHolders} are then told.
 *
 * <p>A new leader starts {@value #TIMERS_PER_TICK} timers in each tick, and that of a lease as soon as it is asked for. All count from
 * the election. Nothing expires until all are started.
 */
public final class Lessor {
    public static final int TICKS_PER_SECOND = 100;
    private static final long TICK_MS = 1_000 / TICKS_PER_SECOND;

    /** Result of {@link #renew}: there is no such lease. */
    public static final long UNKNOWN = 0;
    /** Result of {@link #renew}: the lease is being revoked. Respond when the outcome is known. */
    public static final long EXPIRING = -1;
    /** Result of {@link #renew}: this member is not the leader. */
    public static final long NOT_LEADING = -2;

    /** Most keys that one expiry deletes, unless a single lease has more. */
    static final int EXPIRY_BATCH_KEYS = 4096;
    /** Keys that may expire at once after a period without expiries. A lease without keys counts as one key. */
    static final int EXPIRY_BURST_KEYS = 1_000;
    /** Keys that may expire in each tick after the burst. The limit keeps other writes fast during a mass expiry. */
    static final int EXPIRY_KEYS_PER_TICK = 40;
    /** Leases that may expire in any one second after an election. */
    static final int LEASES_PER_SECOND_AFTER_ELECTION = 1000;
    /** Delay before an expiry that was not applied is retried. */
    static final int RETRY_TICKS = 50;

    /** Timers of earlier leases that a new leader starts at a time, in a few milliseconds. */
    static final int TIMERS_PER_TICK = 2_000;

    private final LeaseTable table;
    private final TreeSet<Lease> queue = new TreeSet<>(
            Comparator.<Lease>comparingLong(lease -> lease.queuedAt).thenComparingLong(lease -> lease.id));
    private final ExpirySlots slots = new ExpirySlots(LEASES_PER_SECOND_AFTER_ELECTION);

    /** The lowest id of a lease that may have no timer yet; null if all have one. */
    private @Nullable Long firstUntimed;

    /** Counts the calls of {@link #becomeLeader}. */
    private int leadership;

    private long electedAt;
    private List<Lease> inFlight = List.of();
    private long now;
    private LeaseHolders holders = new LeaseHolders() {};
    private long term;
    /** Keys that may expire now; negative after a lease with more keys than allowed. */
    private int allowance;

    public Lessor(LeaseTable table) {
        this.table = table;
    }

    public LeaseTable table() {
        return table;
    }

    /** Call it before the first election. */
    public void reportTo(LeaseHolders newHolders) {
        holders = newHolders;
    }

    /** The time that has been counted. */
    public long nowMs() {
        return now * TICK_MS;
    }

    /**
     * Starts a timer with the full TTL for every lease. Called when this member is the leader and has applied the no-op
     * entry of its term. If many leases would expire together, later ones are delayed.
     */
    public void becomeLeader(long leaderTerm) {
        resign();
        allowance = EXPIRY_BURST_KEYS;
        term = leaderTerm;
        leadership++;
        electedAt = now;
        holders.elected();
        firstUntimed = Long.MIN_VALUE;
        startInheritedTimers();
    }

    private void startInheritedTimers() {
        if (firstUntimed == null) {
            return;
        }
        Iterator<Lease> inherited = table.from(firstUntimed);
        for (int i = 0; i < TIMERS_PER_TICK && inherited.hasNext(); i++) {
            timed(inherited.next().id);
        }
        firstUntimed = inherited.hasNext() ? inherited.next().id : null;
        if (firstUntimed == null) {
            slots.clear();
        }
    }

    /** The lease with a running timer; null if there is no such lease or this member is not the leader. */
    private @Nullable Lease timed(long leaseId) {
        Lease lease = leading() ? table.find(leaseId) : null;
        if (lease != null && lease.leadership != leadership) {
            startTimer(lease, deadline(electedAt, slots.take(lease.ttlSeconds)));
            lease.inherited = true;
        }
        return lease;
    }

    /** Stops all timers. Called when this member is no longer the leader. */
    public void resign() {
        holders.resigned();
        term = 0;
        firstUntimed = null;
        slots.clear();
        queue.clear();
        inFlight = List.of();
    }

    public boolean leading() {
        return term != 0;
    }

    /** Term in which this member is the leader; 0 if it is not. */
    public long term() {
        return term;
    }

    /**
     * Extends the lease to its full TTL from now on.
     *
     * @return the TTL in seconds, or {@link #UNKNOWN}, {@link #EXPIRING} or {@link #NOT_LEADING}
     */
    public long renew(long leaseId) {
        if (!leading()) {
            return NOT_LEADING;
        }
        Lease lease = timed(leaseId);
        if (lease == null) {
            return UNKNOWN;
        }
        if (lease.expiring) {
            return EXPIRING;
        }
        lease.renewalTicks = (int) Math.max(0, Math.min(now - renewedAt(lease), Integer.MAX_VALUE));

        lease.deadline = Math.max(lease.deadline, deadline(now, lease.ttlSeconds));
        holders.renewed(leaseId, lease.ttlSeconds * 1_000, lease.inherited && lease.marks > 0);
        lease.inherited = false;
        table.counts().renew();
        return lease.ttlSeconds;
    }

    /**
     * Ticks until the lease expires, negative if it is overdue; empty if there is no such lease or this member is not
     * the leader.
     */
    public OptionalLong remainingTicks(long leaseId) {
        Lease lease = timed(leaseId);
        return lease == null ? OptionalLong.empty() : OptionalLong.of(lease.deadline - now);
    }

    /**
     * Advances the time by one tick.
     *
     * @return leases to propose for expiry in {@link #term}: at most {@value LeaseExpiry#MAX_LEASES}, with at most
     *     4,096 keys unless the first alone has more; empty while the previous expiry is in flight or expiry is
     *     throttled
     */
    public List<LeaseExpiry.Item> tick() {
        now++;
        startInheritedTimers();
        allowance = Math.min(EXPIRY_BURST_KEYS, allowance + EXPIRY_KEYS_PER_TICK);
        if (!leading() || firstUntimed != null || !inFlight.isEmpty()) {
            return List.of();
        }
        List<Lease> due = new ArrayList<>();
        int keys = 0;
        while (due.size() < LeaseExpiry.MAX_LEASES && allowance > 0) {
            Lease first = nextDue();
            if (first == null) {
                break;
            }
            int leaseKeys = Math.max(1, Math.min(first.keyCount, EXPIRY_BATCH_KEYS + 1));
            if (!due.isEmpty() && keys + leaseKeys > EXPIRY_BATCH_KEYS) {
                break;
            }
            keys += leaseKeys;
            allowance -= leaseKeys;
            queue.remove(first);
            first.expiring = true;
            due.add(first);
        }
        inFlight = due;
        return due.stream()
                .map(lease -> new LeaseExpiry.Item(lease.id, lease.grantIndex))
                .toList();
    }

    private @Nullable Lease nextDue() {
        while (!queue.isEmpty() && queue.first().queuedAt <= now) {
            Lease first = queue.first();
            if (first.deadline <= now && first.marks > 0) {
                long earliestMs = holders.earliestExpiryMs(first.ttlSeconds * 1_000);
                first.deadline = Math.max(first.deadline, earliestMs / TICK_MS);
            }
            if (first.deadline <= now) {
                return first;
            }
            queue.remove(first);
            first.queuedAt = Math.min(first.deadline, reviewHolder(first));
            queue.add(first);
        }
        return null;
    }

    /** Reports a lease if its renewal is overdue, and returns when to look again. */
    private long reviewHolder(Lease lease) {
        long overdueAt = overdueAt(lease);
        if (now < overdueAt || lease.marks == 0) {
            return now < overdueAt ? overdueAt : lease.deadline;
        }
        long patienceMs = (overdueAt - renewedAt(lease)) * TICK_MS;
        return now + holders.overdue(lease.id, patienceMs) / TICK_MS;
    }

    /** A lease that this leader has extended counts as renewed accordingly. */
    private static long renewedAt(Lease lease) {
        return lease.deadline - deadline(0, lease.ttlSeconds);
    }

    private long overdueAt(Lease lease) {
        return renewedAt(lease) + holders.patienceMs(lease.ttlSeconds * 1_000, lease.renewalTicks * TICK_MS) / TICK_MS;
    }

    /**
     * Completes the expiry in flight, which was applied here or will never be. Leases that still exist can be renewed
     * again; otherwise they expire again after {@value #RETRY_TICKS} ticks.
     */
    public void expiryDone() {
        for (Lease lease : inFlight) {
            if (table.find(lease.id) == lease) {
                startTimer(lease, now + RETRY_TICKS);
            }
        }
        inFlight = List.of();
    }

    /** Starts the timer of a granted lease. */
    public void granted(LeaseRow row) {
        if (leading()) {
            startTimer(table.existing(row.id()), deadline(now, row.ttlSeconds()));
        }
    }

    /** Removes the timer of a revoked lease, which must still be in the table. */
    public void revoked(long leaseId) {
        Lease removed = timed(leaseId);
        if (removed != null) {
            queue.remove(removed);
            holders.ended(leaseId);
        }
    }

    private void startTimer(Lease lease, long deadline) {
        lease.leadership = leadership;
        lease.expiring = false;
        lease.inherited = false;
        lease.renewalTicks = 0;
        lease.deadline = deadline;
        lease.queuedAt = Math.min(deadline, Math.max(now + 1, overdueAt(lease)));
        queue.add(lease);
    }

    /** One tick more than the TTL, because the current tick has already begun. */
    private static long deadline(long from, long ttlSeconds) {
        return from + ttlSeconds * TICKS_PER_SECOND + 1;
    }
}
