package dev.rollcall.agent.client;

import io.vertx.core.Vertx;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Probes the silent endpoints of an {@link Upstream}: reports those that are slow, and disconnects those that fail. Thread-safe. */
final class EndpointProbes {
    /** Operators know these lines by that name. */
    private static final Logger LOG = LoggerFactory.getLogger(Upstream.class);

    /** Time after which an unanswered probe makes its endpoint suspect. */
    private static final long SUSPECT_AFTER_MS = 500;
    /** Thousands of clients that leave a slow member would slow down the others. */
    private static final long SUSPECT_IN_CROWD_AFTER_MS = 2_000;

    /** Their probes would slow it down further, so they wait longer for a response to their calls. */
    private static final long DELAY_IN_CROWD_MS = 1_000;

    private final Vertx vertx;
    private final EndpointSet set;
    private final ReturnPacer pacer;
    private final Consumer<EndpointClient> onSuspect;
    private final Set<EndpointClient> probing = ConcurrentHashMap.newKeySet();

    EndpointProbes(Vertx vertx, EndpointSet set, ReturnPacer pacer, Consumer<EndpointClient> onSuspect) {
        this.vertx = vertx;
        this.set = set;
        this.pacer = pacer;
        this.onSuspect = onSuspect;
    }

    /** Returns the time until an endpoint should be probed; at most 0 if that is due. */
    long msUntilDue(EndpointClient client) {
        return client.msUntilSilent() + (pacer.isCrowded() ? DELAY_IN_CROWD_MS : 0);
    }

    /** Does nothing while a probe of this endpoint is running. */
    void probe(EndpointClient client) {
        if (!probing.add(client)) {
            return;
        }
        suspectLater(client, System.nanoTime());
        client.probe().onComplete(alive -> {
            probing.remove(client);
            if (set.isClosed()) {
                return;
            }
            if (alive.succeeded()) {
                set.markAvailable(client);
                return;
            }
            String reason = TransportErrors.reason(alive.cause());
            if (pacer.markUnavailable(client, reason)) {
                LOG.warn("endpoint {} failed its health check, closing the connection: {}", client.endpoint(), reason);
            }
            client.disconnect();
        });
    }

    /** Reports an endpoint after a delay. A late timer shows that this process was stalled, so the endpoint gets more time. */
    private void suspectLater(EndpointClient client, long nowNanos) {
        long delayMs = pacer.isCrowded() ? SUSPECT_IN_CROWD_AFTER_MS : SUSPECT_AFTER_MS;
        vertx.setTimer(delayMs, id -> {
            if (probing.contains(client)) {
                long firedNanos = System.nanoTime();
                if (firedNanos - nowNanos > TimeUnit.MILLISECONDS.toNanos(delayMs + ProbeTimer.INTERVAL_MS)) {
                    suspectLater(client, firedNanos);
                } else {
                    onSuspect.accept(client);
                }
            }
        });
    }
}
