package dev.rollcall.storage.lease;

import dev.rollcall.storage.row.LeaseRow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeMap;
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
 */
public final class Lessor {
    public static final int TICKS_PER_SECOND = 100;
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

    private static final class LeaseTimer {
        final LeaseRow row;
        /** Holds the deadline, which {@link LeaseTable} reads. */
        final LeaseTable.Lease lease;
        /** Tick by which the queue is ordered; never after the deadline. */
        long queuedAt;

        boolean expiring;

        LeaseTimer(LeaseTable.Lease lease, long deadline) {
            this.row = lease.row;
            this.lease = lease;
            this.queuedAt = deadline;
            lease.deadline = deadline;
        }
    }

    private final LeaseTable table;
    private final TreeMap<Long, LeaseTimer> timers = new TreeMap<>();
    private final TreeSet<LeaseTimer> queue =
            new TreeSet<>(Comparator.<LeaseTimer>comparingLong(c -> c.queuedAt).thenComparingLong(c -> c.row.id()));
    private List<LeaseTimer> inFlight = List.of();
    private long now;
    private ReturningAgents agents = new ReturningAgents(0);
    private long term;
    /** Keys that may expire now; negative after a lease with more keys than allowed. */
    private int allowance;

    public Lessor(LeaseTable table) {
        this.table = table;
    }

    /**
     * Starts a timer with the full TTL for every lease. Called when this member is the leader and has applied the no-op
     * entry of its term. If many leases would expire together, later ones are delayed; see also {@link
     * ReturningAgents}.
     */
    public void becomeLeader(long leaderTerm) {
        resign();
        allowance = EXPIRY_BURST_KEYS;
        term = leaderTerm;
        List<LeaseRow> rows = new ArrayList<>(table.rows());
        rows.sort(Comparator.comparingLong(LeaseRow::ttlSeconds).thenComparingLong(LeaseRow::id));
        long windowStart = 0;
        int inWindow = 0;
        for (LeaseRow row : rows) {
            long deadline = fullDeadline(row);
            if (deadline >= windowStart + TICKS_PER_SECOND) {
                windowStart = deadline;
                inWindow = 0;
            } else if (inWindow == LEASES_PER_SECOND_AFTER_ELECTION) {
                windowStart += TICKS_PER_SECOND;
                inWindow = 0;
            }
            inWindow++;
            startTimer(row, Math.max(deadline, windowStart));
            if (table.existing(row.id()).hasInstances()) {
                agents.await(row.id());
            }
        }
    }

    /** Stops all timers. Called when this member is no longer the leader. */
    public void resign() {
        term = 0;
        agents = new ReturningAgents(now);
        timers.clear();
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
        LeaseTimer timer = timers.get(leaseId);
        if (timer == null) {
            return UNKNOWN;
        }
        if (timer.expiring) {
            return EXPIRING;
        }
        timer.lease.deadline = Math.max(timer.lease.deadline, fullDeadline(timer.row));
        agents.renewed(leaseId, timer.row.ttlSeconds(), now);
        table.counts().renew();
        return timer.row.ttlSeconds();
    }

    /**
     * Ticks until the lease expires, negative if it is overdue; empty if there is no such lease or this member is not
     * the leader.
     */
    public OptionalLong remainingTicks(long leaseId) {
        LeaseTimer timer = timers.get(leaseId);
        return timer == null ? OptionalLong.empty() : OptionalLong.of(timer.lease.deadline - now);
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
        agents.tick(now);
        allowance = Math.min(EXPIRY_BURST_KEYS, allowance + EXPIRY_KEYS_PER_TICK);
        if (!leading() || !inFlight.isEmpty()) {
            return List.of();
        }
        List<LeaseTimer> due = new ArrayList<>();
        int keys = 0;
        while (due.size() < LeaseExpiry.MAX_LEASES && allowance > 0) {
            LeaseTimer first = nextDue();
            if (first == null) {
                break;
            }
            int leaseKeys = Math.max(1, table.countKeys(first.row.id(), EXPIRY_BATCH_KEYS + 1));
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
                .map(timer -> new LeaseExpiry.Item(timer.row.id(), timer.row.grantIndex()))
                .toList();
    }

    private @Nullable LeaseTimer nextDue() {
        while (!queue.isEmpty() && queue.first().queuedAt <= now) {
            LeaseTimer first = queue.first();
            if (first.lease.deadline <= now && agents.holds(first.row.id(), now)) {
                first.lease.deadline = now + TICKS_PER_SECOND;
            }
            if (first.lease.deadline <= now) {
                return first;
            }
            queue.remove(first);
            first.queuedAt = first.lease.deadline;
            queue.add(first);
        }
        return null;
    }

    /**
     * Completes the expiry in flight, which was applied here or will never be. Leases that still exist can be renewed
     * again; otherwise they expire again after {@value #RETRY_TICKS} ticks.
     */
    public void expiryDone() {
        for (LeaseTimer timer : inFlight) {
            if (timers.get(timer.row.id()) == timer) {
                timer.expiring = false;
                timer.queuedAt = now + RETRY_TICKS;
                timer.lease.deadline = timer.queuedAt;
                queue.add(timer);
            }
        }
        inFlight = List.of();
    }

    /** Starts the timer of a granted lease. */
    public void granted(LeaseRow row) {
        if (leading()) {
            startTimer(row, fullDeadline(row));
        }
    }

    /** Removes the timer of a revoked lease. */
    public void revoked(long leaseId) {
        LeaseTimer removed = timers.remove(leaseId);
        if (removed != null) {
            queue.remove(removed);
            agents.ended(leaseId);
        }
    }

    private void startTimer(LeaseRow row, long deadline) {
        LeaseTimer timer = new LeaseTimer(table.existing(row.id()), deadline);
        timers.put(row.id(), timer);
        queue.add(timer);
    }

    /** One tick more than the TTL, because the current tick has already begun. */
    private long fullDeadline(LeaseRow row) {
        return now + row.ttlSeconds() * TICKS_PER_SECOND + 1;
    }
}
