package dev.rollcall.agent.storeclient;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Probes the silent endpoints of an {@link Upstream}: reports those that stay silent, and disconnects those that fail. Thread-safe. */
final class EndpointProbes {
    /** Operators know these lines by that name. */
    private static final Logger LOG = LoggerFactory.getLogger(Upstream.class);

    private final EndpointSet set;
    private final Consumer<EndpointClient> onSuspect;
    private final Set<EndpointClient> probing = ConcurrentHashMap.newKeySet();

    EndpointProbes(EndpointSet set, Consumer<EndpointClient> onSuspect) {
        this.set = set;
        this.onSuspect = onSuspect;
    }

    /** Returns the time until an endpoint should be probed; at most 0 if that is due. */
    long msUntilDue(EndpointClient client) {
        return client.msUntilSilent() + set.crowd().voterProbeDelayMs() + client.roundTrip.patienceMs();
    }

    /** Does nothing while a probe of this endpoint is running. */
    void probe(EndpointClient client) {
        if (!probing.add(client)) {
            return;
        }
        long patienceMs = client.roundTrip.patienceMs();
        SilenceTimer suspicion =
                new SilenceTimer(client, set.crowd().voterSuspectMs() + patienceMs, () -> onSuspect.accept(client));
        client.probe(patienceMs).onComplete(alive -> {
            suspicion.cancel();
            probing.remove(client);
            if (set.isClosed()) {
                return;
            }
            if (alive.succeeded()) {
                set.markAvailable(client);
                return;
            }
            String reason = TransportErrors.reason(alive.cause());
            if (set.markUnavailable(client, reason)) {
                LOG.warn("endpoint {} failed its health check, closing the connection: {}", client.endpoint(), reason);
            }
            client.disconnect();
        });
    }
}
