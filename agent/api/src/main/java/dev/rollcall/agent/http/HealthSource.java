package dev.rollcall.agent.http;

import io.vertx.core.Future;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Provides the state from which an agent's health is determined. Methods are called on an event loop and complete on
 * the same one. Every future has to complete: implementations treat a slow response as a failure.
 */
public interface HealthSource {
    /**
     * Whether this agent has its own store at this time. The health of an agent without one is that of its connection to a member.
     */
    boolean holdsStore();

    /**
     * Returns the progress of the startup as text for operators; null once it is complete. No other method except
     * {@link #holdsStore} is called before.
     */
    default @Nullable String starting() {
        return null;
    }

    /** Returns the progress of a snapshot that is being received, as text for operators; null if there is none. */
    default @Nullable String incomingSnapshot() {
        return null;
    }

    /** Returns why this agent cannot run the health checks of its services, as text for operators; null if it can. */
    default @Nullable String checkProblem() {
        return null;
    }

    /**
     * Returns a check that fails while the cluster needs the vote of this agent and does not have it; null if the role of the
     * agent never changes.
     */
    default @Nullable Supplier<Future<Void>> voteCheck() {
        return null;
    }

    /** Performs a read; fails with the reason in the message. */
    Future<Void> read(boolean linearizable);

    /** Returns the names of the active alarms: {@code NOSPACE}, {@code CORRUPT}. */
    Future<Set<String>> alarms();

    /** Returns the status of the member. */
    Future<MemberStatus> memberStatus();

    /**
     * Status of a member.
     *
     * @param leaderKnown whether it knows the leader
     * @param learner whether it is a learner
     * @param server the etcd release whose API it serves
     * @param storage version of its storage format; empty for etcd before 3.6
     */
    record MemberStatus(boolean leaderKnown, boolean learner, String server, String storage) {}
}
