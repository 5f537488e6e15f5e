package dev.rollcall.agent.store.port;

import io.vertx.core.Future;

/** Transfers leadership to a given member. */
public interface LeaderMover {
    /**
     * Completes on the caller's event loop when {@code target} is leader. Fails with {@code NOT_LEADER} if this member
     * is not the leader, {@code BAD_LEADER_TRANSFEREE} if the target is not a voter, {@code TIMEOUT_LEADER_TRANSFER} if
     * the target does not become leader in time.
     *
     * @param timeoutMs upper limit; 0 for the server's request timeout
     */
    Future<Void> moveLeader(long target, long timeoutMs);
}
