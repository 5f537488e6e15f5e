package dev.rollcall.registry.resolver;

import dev.rollcall.client.balance.Placement;
import dev.rollcall.client.balance.ServerHealth;
import dev.rollcall.client.balance.ServiceHealth;
import dev.rollcall.client.wire.ConnectProbe;
import dev.rollcall.client.wire.Listing;
import dev.rollcall.registry.balance.EjectionPolicy;
import io.vertx.core.net.SocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Outcomes of the requests to one service: counts, and the health of its endpoints. Thread-safe. */
final class ServiceTraffic {

    final LongAdder responded = new LongAdder();
    final LongAdder interrupted = new LongAdder();
    final LongAdder unreachable = new LongAdder();
    final ServiceHealth health;

    /** Endpoints by the address of their connections. */
    private final Map<SocketAddress, Optional<Server>> connected = new ConcurrentHashMap<>();

    private final Map<String, ConnectProbe> probes = new ConcurrentHashMap<>();

    private volatile List<ServiceEndpoint> endpoints = List.of();

    record Server(ServerHealth health, ConnectProbe probe) {}

    ServiceTraffic(EjectionPolicy policy) {
        this.health = new ServiceHealth(policy);
    }

    /** Forgets the endpoints that are not in the new list. */
    void replace(Listing<ServiceEndpoint> list) {
        endpoints = list.withStandby();
        connected.clear();
        Map<String, Placement> placements = list.placements(ServiceTraffic::key, ServiceEndpoint::site);
        health.place(placements);
        ConnectProbe.retain(probes, placements.keySet());
    }

    /** Returns the health of an endpoint. An endpoint with a new address is a new server. */
    ServerHealth health(ServiceEndpoint endpoint) {
        return health.server(key(endpoint));
    }

    /** Handles the status of a response from this address. */
    void returned(SocketAddress remote, int status, long nowNanos) {
        serverAt(remote).ifPresent(server -> health.returned(server.health, status, nowNanos));
    }

    /** Returns the server at the remote address of a connection. */
    Optional<Server> serverAt(SocketAddress remote) {
        return connected.computeIfAbsent(remote, this::find);
    }

    private Optional<Server> find(SocketAddress remote) {
        return endpoints.stream().filter(one -> one.isAt(remote)).findFirst().map(one -> {
            ConnectProbe probe = probes.computeIfAbsent(key(one), key -> new ConnectProbe(one.address(), one.port()));
            return new Server(health(one), probe);
        });
    }

    private static String key(ServiceEndpoint endpoint) {
        return endpoint.id() + '@' + endpoint.address() + ':' + endpoint.port();
    }
}
