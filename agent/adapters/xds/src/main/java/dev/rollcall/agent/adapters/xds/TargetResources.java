package dev.rollcall.agent.adapters.xds;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.adapters.xds.Assignments.Audience;
import dev.rollcall.agent.adapters.xds.Assignments.Endpoint;
import dev.rollcall.agent.adapters.xds.Resources.Traits;
import dev.rollcall.agent.transport.net.ResolvedHosts;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.TableSubscription;
import dev.rollcall.registry.core.table.Targets;
import dev.rollcall.registry.model.Resilience;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.Target;
import dev.rollcall.registry.platform.heap.ShrinkingSet;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The endpoints, the standby and the protocol of one target, for all streams of an event loop. Confined to that loop. */
final class TargetResources {
    private static final Logger LOG = LoggerFactory.getLogger(TargetResources.class);

    /** How long the first list waits for host names. */
    private static final long FIRST_LOOKUP_MS = 2_000;

    private static final long REFRESH_MS = 10_000;

    /** Lookups that end within this time change the list once. */
    private static final long LOOKUP_BATCH_MS = 5;

    private static final int MAX_ENCODED_ZONES = 16;
    private static final long NO_TIMER = -1;

    private final List<Target> candidates;
    private final Vertx vertx;
    private final Lookup lookup;
    private final ResolvedHosts hosts;
    private final TableSubscription subscription;
    private final Set<Runnable> listeners = new ShrinkingSet<>();
    private final Map<Audience, ByteString> encoded = new HashMap<>();

    private @Nullable ServiceView view;
    private @Nullable ServiceView standbyView;
    private @Nullable List<Endpoint> endpoints;
    private List<Endpoint> standby = List.of();
    private Split split = Split.NONE;
    private String port = "";
    private Protocol protocol = Protocol.HTTP;
    private long timer = NO_TIMER;
    private boolean waitedForHosts;
    private boolean hostsChanged;

    TargetResources(
            List<Target> candidates, Vertx vertx, Lookup lookup, Function<String, Future<List<InetAddress>>> resolver) {
        this.candidates = candidates;
        this.vertx = vertx;
        this.lookup = lookup;
        this.hosts = new ResolvedHosts(
                warning -> LOG.warn("xds: service {}: {}", candidates.get(0), warning), resolver, this::hostsChanged);
        this.subscription = Targets.OF_PROCESS.subscribe(candidates, lookup::subscribe, (target, next, reset) -> {
            port = target.port();
            view = next;
            standbyView = next.standby();
            hosts.follow(Stream.concat(next.endpoints().stream(), standbyView.endpoints().stream())
                    .filter(instance -> instance.port() != 0)
                    .map(ServiceInstance::address)
                    .toList());
            update();
        });
    }

    /** @param listener runs when the list becomes known, and after each change of it or of the protocol */
    void add(Runnable listener) {
        listeners.add(listener);
    }

    /** Removes a listener. The feed ends with its last one, and then returns true. */
    boolean remove(Runnable listener) {
        listeners.remove(listener);
        if (listeners.isEmpty()) {
            view = null;
            subscription.close();
            vertx.cancelTimer(timer);
        }
        return listeners.isEmpty();
    }

    boolean isKnown() {
        return endpoints != null;
    }

    Traits traits() {
        return new Traits(protocol, endpoints != null && endpoints.size() > 1);
    }

    int ejectionPercent() {
        return Resilience.ejectionPercent(endpoints == null ? 0 : endpoints.size(), standby.size());
    }

    /** Returns {@link Assignments#encode}; empty if there are no endpoints. */
    ByteString localities(Audience audience) {
        List<Endpoint> known = endpoints;
        if (encoded.size() >= MAX_ENCODED_ZONES && !encoded.containsKey(audience)) {
            encoded.clear();
        }
        return known == null
                ? ByteString.EMPTY
                : encoded.computeIfAbsent(audience, key -> Assignments.encode(known, standby, audience));
    }

    /** Returns {@link Parts#weights} for a client in a zone. */
    Map<String, Integer> parts(String zone) {
        return endpoints == null || split.isEmpty()
                ? Map.of()
                : Parts.weights(split, Assignments.byZone(endpoints, zone).get(0));
    }

    private void hostsChanged() {
        if (!hostsChanged) {
            hostsChanged = true;
            vertx.setTimer(LOOKUP_BATCH_MS, id -> {
                hostsChanged = false;
                update();
            });
        }
    }

    private void update() {
        ServiceView current = view;
        if (current == null || standbyView == null) {
            return;
        }
        List<Endpoint> next = Assignments.endpoints(current, hosts::addressOf);
        List<Endpoint> nextStandby = Assignments.endpoints(standbyView, hosts::addressOf);
        // A known list does not wait for a name server, because that would delay a drain.
        boolean doubtful = next.isEmpty()
                ? hosts.isPending() || isLeftOut()
                : endpoints == null && hosts.isPending() && !waitedForHosts;
        if (timer == NO_TIMER && (doubtful || !hosts.isEmpty())) {
            timer = vertx.setTimer(doubtful ? FIRST_LOOKUP_MS : REFRESH_MS, id -> {
                timer = NO_TIMER;
                waitedForHosts = true;
                hosts.refresh();
                update();
            });
        }
        Protocol chosen = current.instances().isEmpty()
                ? protocol
                : new Protocol.Votes().add(current.instances(), port).winner();
        if (!doubtful
                && (!next.equals(endpoints)
                        || !nextStandby.equals(standby)
                        || chosen != protocol
                        || !current.rules().split().equals(split))) {
            split = current.rules().split();
            endpoints = next;
            standby = nextStandby;
            protocol = chosen;
            encoded.clear();
            listeners.forEach(Runnable::run);
        }
    }

    private boolean isLeftOut() {
        Future<Targets.Resolved> found = Targets.find(candidates, lookup::inspect);
        return found.succeeded() && found.result().whole().isLeftOut();
    }
}
