package dev.rollcall.registry;

import dev.rollcall.registry.local.LocalServices;
import dev.rollcall.registry.local.LocalServicesOptions;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.port.HostLookup;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.table.EndpointTable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;

/** Service discovery of one agent: the endpoint table and the services that the agent registers. */
public final class Registry {
    private final EndpointTable table;
    private final LocalServices services;

    private Registry(EndpointTable table, LocalServices services) {
        this.table = table;
        this.services = services;
    }

    /**
     * Creates a registry; it does nothing before {@link #start}. Blocks to read the services that an earlier run of the
     * agent has saved.
     *
     * @param hosts resolves the host names of health check targets
     */
    public static Registry create(
            Vertx vertx, KeyValue store, HostLookup hosts, AgentIdentity agent, LocalServicesOptions options) {
        return create(vertx, store, hosts, agent, options, new EndpointTable(vertx, store));
    }

    /**
     * Creates a registry with another table.
     *
     * @param table for example one that protects services; see {@link EndpointTable#withProtection}
     */
    public static Registry create(
            Vertx vertx,
            KeyValue store,
            HostLookup hosts,
            AgentIdentity agent,
            LocalServicesOptions options,
            EndpointTable table) {
        return new Registry(table, new LocalServices(vertx, store, hosts, agent, table, options));
    }

    /**
     * Starts the watch and the registrations. The store may still be unavailable; {@code table().ready()} completes
     * once lookups return data.
     */
    public void start() {
        table.start();
        services.start();
    }

    public EndpointTable table() {
        return table;
    }

    public LocalServices services() {
        return services;
    }

    /**
     * Drains and deregisters all services, then closes the watch. The future never fails. If the store is unavailable,
     * it completes after about 15 s and the leases expire by TTL.
     */
    public Future<Void> stop() {
        return services.stop().onComplete(ignored -> table.close());
    }
}
