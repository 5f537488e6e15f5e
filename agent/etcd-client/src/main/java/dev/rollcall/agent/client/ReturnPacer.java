package dev.rollcall.agent.client;

import dev.rollcall.agent.base.Requests;
import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.net.GrpcStatus;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.StatusResponse;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Lets one of many clients wait for its turn after an outage of all endpoints. Thousands that return at once would keep restarted
 * members too busy to elect a leader, and then too slow to pass their probes.
 *
 * <p>The first turn comes after a random part of the spread, each further one after half of it. A turn asks one member,
 * because a connection is expensive for a process that has just started. The client returns if that member has a leader and responds
 * quickly. For one more spread, it does not take a slow member for a failed one. Thread-safe.
 */
final class ReturnPacer {
    /** A shorter outage may be one of this host alone, whose leases a pause would end. */
    private static final long LONG_OUTAGE_MS = 10_000;

    private static final long QUICK_MS = 1_000;

    private enum Answer {
        LEADER,
        NO_LEADER,
        NONE
    }

    private final Context context;
    private final EndpointSet endpoints;
    private final RandomGenerator random;
    private volatile long spreadMs;

    /** Selects the member that is asked next. Confined to the context. */
    private int next;

    private volatile long patientUntilNanos = System.nanoTime();

    ReturnPacer(Context context, EndpointSet endpoints, RandomGenerator random) {
        this.context = context;
        this.endpoints = endpoints;
        this.random = random;
    }

    /** @param ms 0 if there are few clients */
    void spreadOver(long ms) {
        spreadMs = ms;
    }

    boolean isCrowded() {
        return spreadMs > 0;
    }

    /** Whether no endpoint should be probed. */
    boolean isPatient() {
        return endpoints.isPaused() || System.nanoTime() - patientUntilNanos < 0;
    }

    /** Does {@link EndpointSet#markUnavailable}, and begins a pause if all endpoints have failed. */
    boolean markUnavailable(EndpointClient client, String error) {
        boolean wasAvailable = endpoints.markUnavailable(client, error);
        long ms = spreadMs;
        if (ms > 0 && endpoints.pauseIfAllFailed(LONG_OUTAGE_MS)) {
            endpoints.clients().forEach(EndpointClient::abandon);
            context.runOnContext(v -> {
                next = random.nextInt(endpoints.size());
                awaitTurn(1 + random.nextLong(ms));
            });
        }
        return wasAvailable;
    }

    private void awaitTurn(long delayMs) {
        context.owner().setTimer(delayMs, id -> attempt(endpoints.size()));
    }

    /** @param untried the number of members that this turn has not asked */
    private void attempt(int untried) {
        if (endpoints.isClosed()) {
            return;
        }
        List<EndpointClient> clients = endpoints.clients();
        EndpointClient client = clients.get(Math.floorMod(next++, clients.size()));
        long askedNanos = System.nanoTime();
        ask(client).onSuccess(answer -> {
            boolean quick = System.nanoTime() - askedNanos < TimeUnit.MILLISECONDS.toNanos(QUICK_MS);
            if (quick && answer == Answer.LEADER) {
                patientUntilNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(spreadMs);
                endpoints.resumeAt(client);
                return;
            }
            client.abandon();
            if (quick && answer == Answer.NONE && untried > 1) {
                // That member is not running, so the question has cost it nothing.
                attempt(untried - 1);
            } else {
                awaitTurn(Math.max(1, spreadMs / 2));
            }
        });
    }

    /** A member that wants a login for its status counts as one with a leader. */
    private static Future<Answer> ask(EndpointClient client) {
        return client.unchecked()
                .unary(EtcdMethod.STATUS, new byte[0], CallContext.internal(false, QUICK_MS))
                .compose(status -> Requests.parseResponse(StatusResponse.parser(), status))
                .map(status -> status.getLeader() != 0 ? Answer.LEADER : Answer.NO_LEADER)
                .otherwise(cause -> cause instanceof EtcdException error
                                && error.code() != GrpcStatus.UNAVAILABLE
                                && error.code() != GrpcStatus.DEADLINE_EXCEEDED
                        ? Answer.LEADER
                        : Answer.NONE);
    }
}
