package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.Evidence;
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

    /** Whether any probe of the service has succeeded. */
    private boolean reachedAny;

    /** The record of another run of the agent begins without results. */
    private record Key(String hostPort, AgentIdentity agent) {
        Key(ServiceInstance instance) {
            this(instance.hostPort(), instance.agent());
        }
    }

    private static final class Endpoint {
        Evidence.Finding finding;
        /** The last time at which it may have been alive. */
        long aliveMs;
        /** Whether it has been unreachable for its TTL. */
        boolean wasDead;

        /** A suspect brings the last failure of its record along. */
        Endpoint(ServiceInstance instance, long aliveMs) {
            this.finding = instance.evidence().finding();
            this.wasDead = finding == Evidence.Finding.REOPENED;
            this.aliveMs = aliveMs;
        }
    }

    /**
     * The input of one update.
     *
     * @param finding returns the result that counts for an instance; null if the previous one stays
     * @param reachesOthers whether a probe of the service succeeds, so that silence is not the fault of this agent's network
     * @param confirmedMs when the records were last confirmed
     */
    record Probed(
            Function<ServiceInstance, Evidence.@Nullable Finding> finding,
            boolean reachesOthers,
            long confirmedMs,
            long nowMs) {}

    Evidence.Finding of(ServiceInstance instance) {
        Endpoint endpoint = endpoints.get(new Key(instance));
        return endpoint == null ? instance.evidence().finding() : endpoint.finding;
    }

    int size() {
        return endpoints.size();
    }

    boolean hasFailures() {
        return endpoints.values().stream().anyMatch(endpoint -> endpoint.finding.hasFailed());
    }

    boolean hasSuccesses() {
        return endpoints.values().stream().anyMatch(endpoint -> endpoint.finding == Evidence.Finding.REACHED);
    }

    /** Whether the probes have failed even for an instance that lives, and have succeeded for none. A firewall has that effect. */
    boolean areRefutedBy(ServiceInstance living) {
        return !reachedAny && of(living).hasFailed();
    }

    void forget(ServiceInstance instance) {
        endpoints.remove(new Key(instance));
    }

    void presumeDead(ServiceInstance instance) {
        Endpoint endpoint = endpoints.computeIfAbsent(new Key(instance), first -> new Endpoint(instance, 0));
        endpoint.wasDead = true;
        endpoint.finding = Evidence.Finding.REOPENED;
    }

    /**
     * Keeps the results of these instances alone, and returns whether any has changed.
     *
     * @param confirmed the number of the other endpoints of the service
     */
    boolean update(List<ServiceInstance> unconfirmed, int confirmed, Probed probed) {
        reachedAny |= probed.reachesOthers();
        boolean changed =
                endpoints.keySet().retainAll(unconfirmed.stream().map(Key::new).collect(Collectors.toSet()));
        List<Endpoint> reopened = new ArrayList<>();
        for (ServiceInstance instance : unconfirmed) {
            Endpoint endpoint =
                    endpoints.computeIfAbsent(new Key(instance), first -> new Endpoint(instance, probed.confirmedMs()));
            Evidence.Finding finding = probed.finding().apply(instance);
            // A guessed address fails while it lacks a route, and stays unconfirmed, so only a probe can bring it back.
            endpoint.wasDead &= !UnconfirmedRecords.isGuessed(instance) || instance.status() == Status.SUSPECT;
            if (finding == Evidence.Finding.REACHED && endpoint.wasDead) {
                reopened.add(endpoint);
            } else if (finding != null) {
                if (finding == Evidence.Finding.REFUSED
                        || (finding == Evidence.Finding.SILENT && probed.reachesOthers())) {
                    endpoint.wasDead |= probed.nowMs() - endpoint.aliveMs >= instance.ttlSeconds() * 1_000L;
                } else {
                    endpoint.aliveMs = probed.nowMs();
                }
                changed |= set(endpoint, finding);
            }
        }
        long usable = confirmed
                + endpoints.values().stream()
                        .filter(one -> !one.finding.hasFailed())
                        .count();
        for (Endpoint endpoint : reopened) {
            endpoint.wasDead = 2 * usable > confirmed + endpoints.size();
            endpoint.aliveMs = probed.nowMs();
            usable += endpoint.wasDead ? 0 : 1;
            changed |= set(endpoint, endpoint.wasDead ? Evidence.Finding.REOPENED : Evidence.Finding.REACHED);
        }
        return changed;
    }

    private static boolean set(Endpoint endpoint, Evidence.Finding finding) {
        boolean differs = endpoint.finding != finding;
        endpoint.finding = finding;
        return differs;
    }
}
