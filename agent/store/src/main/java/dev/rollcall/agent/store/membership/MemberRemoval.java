package dev.rollcall.agent.store.membership;

import dev.rollcall.agent.store.metrics.MemberEvents;
import dev.rollcall.storage.sqlite.SqliteLog;
import io.vertx.core.Vertx;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Stops a member that was removed from its cluster or replaced. The removal is recorded in the data directory, so that
 * the next start fails at once. Any thread.
 */
public final class MemberRemoval {
    /**
     * Delay before the process ends, in which a removed leader notifies the other members, transfers leadership and
     * responds to the client.
     */
    private static final long EXIT_DELAY_MS = 1_000;

    private final Vertx vertx;
    private final long self;
    private final SqliteLog log;
    private final MemberEvents events;
    private final AtomicBoolean stopping = new AtomicBoolean();

    public MemberRemoval(Vertx vertx, long self, SqliteLog log, MemberEvents events) {
        this.vertx = vertx;
        this.self = self;
        this.log = log;
        this.events = events;
    }

    /** Error message for the data directory of a removed member. */
    static String removedText(long member) {
        return "member " + Long.toHexString(member)
                + " was removed from its cluster and cannot start again: to rejoin, add it with member add and start it"
                + " with an empty data directory and --initial-cluster-state existing, or in a cluster of --init with the line of 'rollcall invite --voter'";
    }

    /**
     * Handles the removal of this member.
     *
     * @param how how the removal was detected
     */
    public void removed(String how) {
        if (stopping.compareAndSet(false, true)) {
            events.excluded();
            vertx.setTimer(
                    EXIT_DELAY_MS,
                    id -> vertx.executeBlocking(Executors.callable(log::markRemoved))
                            .onComplete(done -> events.mustLeave(removedText(self) + " (" + how + ")")));
        }
    }

    /**
     * Handles a conflict of data directories: the cluster knows this member with another one, and the log and votes in
     * that one are lost.
     */
    public void replaced(String why) {
        if (stopping.compareAndSet(false, true)) {
            events.excluded();
            events.mustLeave("the cluster knows this member with another data directory: " + why);
        }
    }
}
