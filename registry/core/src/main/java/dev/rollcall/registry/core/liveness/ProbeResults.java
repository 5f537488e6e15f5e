package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.Doubt;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What the probes have found about the unconfirmed endpoints of one service. Confined to one thread.
 *
 * <p>An open port does not prove that the same service is behind it. So an endpoint that was dead for its TTL returns by probes only
 * while the service has half of its endpoints or fewer. Restarts in a long outage then cannot shrink the service to one.
 */
final class ProbeResults {
    private final Map<Key, Endpoint> endpoints = new HashMap<>();

    /** The record of another run of the agent begins without results. */
    private record Key(String hostPort, AgentIdentity agent) {
        Key(ServiceInstance instance) {
            this(instance.hostPort(), instance.agent());
        }
    }

    private static final class Endpoint {
        Doubt.Reach reach;
        /** The last time at which it may have been alive. */
        long aliveMs;
        /** Whether it has been unreachable for its TTL. */
        boolean wasDead;

        /** A suspect brings the last failure of its record along. */
        Endpoint(ServiceInstance instance, long aliveMs) {
            this.reach = instance.details().doubt().reach();
            this.wasDead = reach == Doubt.Reach.REOPENED;
            this.aliveMs = aliveMs;
        }
    }

    /**
     * The input of one update.
     *
     * @param reach returns the result that counts for an instance; null if the previous one stays
     * @param reachesOthers whether a probe of the service succeeds, so that silence is not the fault of this agent's network
     * @param confirmedMs when the records were last confirmed
     */
    record Probed(
            Function<ServiceInstance, Doubt.@Nullable Reach> reach,
            boolean reachesOthers,
            long confirmedMs,
            long nowMs) {}

    Doubt.Reach of(ServiceInstance instance) {
        Endpoint endpoint = endpoints.get(new Key(instance));
        return endpoint == null ? instance.details().doubt().reach() : endpoint.reach;
    }

    int size() {
        return endpoints.size();
    }

    boolean hasFailures() {
        return endpoints.values().stream().anyMatch(endpoint -> endpoint.reach.hasFailed());
    }

    boolean hasSuccesses() {
        return endpoints.values().stream().anyMatch(endpoint -> endpoint.reach == Doubt.Reach.REACHED);
    }

    void presumeDead(ServiceInstance instance) {
        Endpoint endpoint = endpoints.computeIfAbsent(new Key(instance), first -> new Endpoint(instance, 0));
        endpoint.wasDead = true;
        endpoint.reach = Doubt.Reach.REOPENED;
    }

    /**
     * Keeps the results of these instances alone, and returns whether any has changed.
     *
     * @param confirmed the number of the other endpoints of the service
     */
    boolean update(List<ServiceInstance> unconfirmed, int confirmed, Probed probed) {
        boolean changed =
                endpoints.keySet().retainAll(unconfirmed.stream().map(Key::new).collect(Collectors.toSet()));
        List<Endpoint> reopened = new ArrayList<>();
        for (ServiceInstance instance : unconfirmed) {
            Endpoint endpoint =
                    endpoints.computeIfAbsent(new Key(instance), first -> new Endpoint(instance, probed.confirmedMs()));
            Doubt.Reach reach = probed.reach().apply(instance);
            // A guessed address fails while it lacks a route, and stays unconfirmed, so only a probe can bring it back.
            endpoint.wasDead &= !UnconfirmedRecords.isGuessed(instance) || instance.status() == Status.SUSPECT;
            if (reach == Doubt.Reach.REACHED && endpoint.wasDead) {
                reopened.add(endpoint);
            } else if (reach != null) {
                if (reach == Doubt.Reach.REFUSED || (reach == Doubt.Reach.SILENT && probed.reachesOthers())) {
                    endpoint.wasDead |= probed.nowMs() - endpoint.aliveMs >= instance.ttlSeconds() * 1_000L;
                } else {
                    endpoint.aliveMs = probed.nowMs();
                }
                changed |= set(endpoint, reach);
            }
        }
        long usable = confirmed
                + endpoints.values().stream()
                        .filter(one -> !one.reach.hasFailed())
                        .count();
        for (Endpoint endpoint : reopened) {
            endpoint.wasDead = 2 * usable > confirmed + endpoints.size();
            endpoint.aliveMs = probed.nowMs();
            usable += endpoint.wasDead ? 0 : 1;
            changed |= set(endpoint, endpoint.wasDead ? Doubt.Reach.REOPENED : Doubt.Reach.REACHED);
        }
        return changed;
    }

    private static boolean set(Endpoint endpoint, Doubt.Reach reach) {
        boolean differs = endpoint.reach != reach;
        endpoint.reach = reach;
        return differs;
    }
}
