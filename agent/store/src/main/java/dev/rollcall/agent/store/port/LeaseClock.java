package dev.rollcall.agent.store.port;

import io.vertx.core.Future;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Renews leases and reads their remaining TTL. Only the leader keeps this time; other members forward the request.
 * Futures complete on the caller's event loop.
 */
public interface LeaseClock {
    /**
     * Renews a lease. Completes with its TTL in seconds, 0 if the lease is unknown or expired. Requests are batched;
     * the leader responds after a ReadIndex round that began later than the request. Fails with {@code NO_LEADER},
     * {@code TIMEOUT} or {@code LEADER_CHANGED}; the caller may retry.
     */
    Future<Long> renew(long leaseId);

    /** Like {@link #renew}, for a renewal that a timer has caused. It may wait for others, and for the leader's next heartbeat. */
    Future<Long> renewPeriodic(long leaseId);

    /** Returns the commit index that the leader had when it got the last completed request. That of a lagging member itself is lower. */
    long leaderCommit();

    /**
     * Completes with the remaining seconds of a lease, rounded down; negative while its expiry is being committed,
     * {@code UNKNOWN} if there is no such lease.
     */
    Future<Long> remaining(long leaseId);

    /** Tells the leader that agents wait at this member. The message is not repeated if it is lost. */
    void agentsWaiting();

    /** Tells the leader that the holder of a lease has lost its connection to this member. */
    void disconnected(long leaseId);

    /** Sets the listener of the leader's notices: for each lease, whether its holder is missing. It runs on any thread. */
    void onNotices(Consumer<Map<Long, Boolean>> listener);

    /** Result of {@link #remaining} for a lease that does not exist. */
    long UNKNOWN = Long.MIN_VALUE;
}
