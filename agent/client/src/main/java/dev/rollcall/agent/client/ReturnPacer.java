package dev.rollcall.agent.client;

import dev.rollcall.agent.base.Requests;
import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.net.GrpcStatus;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.StatusResponse;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Lets one of many clients wait for its turn after an outage of all endpoints. Thousands that return at once would keep restarted
 * members too busy to elect a leader, and then too slow to pass their probes.
 *
 * <p>The first turn comes after a random part of the spread, each further one after all of it. The client returns if a member has
 * a leader and responds quickly. For one more spread, it does not take a slow member for a failed one. Thread-safe.
 */
final class ReturnPacer {
    /** A shorter outage may be one of this host alone, whose leases a pause would end. */
    private static final long LONG_OUTAGE_MS = 10_000;

    private static final long QUICK_MS = 1_000;

    private final Context context;
    private final EndpointSet endpoints;
    private final RandomGenerator random;
    private volatile long spreadMs;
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
            awaitTurn(1 + random.nextLong(ms));
        }
        return wasAvailable;
    }

    private void awaitTurn(long delayMs) {
        endpoints.clients().forEach(EndpointClient::abandon);
        context.runOnContext(v ->
                context.owner().setTimer(delayMs, id -> attempt(new ArrayList<>(endpoints.clients()))));
    }

    private void attempt(List<EndpointClient> untried) {
        if (endpoints.isClosed()) {
            return;
        }
        if (untried.isEmpty()) {
            awaitTurn(Math.max(1, spreadMs));
            return;
        }
        EndpointClient client = untried.remove(random.nextInt(untried.size()));
        long askedNanos = System.nanoTime();
        hasLeader(client).onSuccess(leader -> {
            if (leader && System.nanoTime() - askedNanos < TimeUnit.MILLISECONDS.toNanos(QUICK_MS)) {
                patientUntilNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(spreadMs);
                endpoints.resumeAt(client);
            } else {
                // A member without a leader may be the only one, but a slow one stands for all.
                attempt(leader ? List.of() : untried);
            }
        });
    }

    /** False without a response. A member that wants a login for its status counts as one with a leader. */
    private static Future<Boolean> hasLeader(EndpointClient client) {
        return client.unchecked()
                .unary(EtcdMethod.STATUS, new byte[0], CallContext.internal(false, 2 * QUICK_MS))
                .compose(status -> Requests.parseResponse(StatusResponse.parser(), status))
                .map(status -> status.getLeader() != 0)
                .otherwise(cause -> cause instanceof EtcdException error
                        && error.code() != GrpcStatus.UNAVAILABLE
                        && error.code() != GrpcStatus.DEADLINE_EXCEEDED);
    }
}
