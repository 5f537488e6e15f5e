package dev.rollcall.registry.core;

import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.register.LocalServices;
import dev.rollcall.registry.core.register.LocalServicesOptions;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.function.Function;

/** Wires the service discovery of one agent: the endpoint table and the services that the agent registers. */
public record Registry(EndpointTable table, LocalServices services) {
    /** Creates a registry; it does nothing before {@link #start}. Blocks to read the services that an earlier run has saved. */
    public static Registry create(
            EventLoop loop,
            KeyValue store,
            Function<EventLoop, Probes> newProbes,
            AgentIdentity agent,
            EndpointTable table,
            LocalServicesOptions options) {
        return new Registry(
                table,
                new LocalServices(
                        loop, store, newProbes, agent, table.sites(), table.review(), table.barrier(), options));
    }

    /**
     * Starts the watch and the registrations. The store may still be unavailable; {@code table().status().ready()} completes
     * once lookups return data.
     */
    public void start() {
        table.start();
        services.start();
    }

    /**
     * Drains and deregisters all services, then closes the watch. The future never fails. If the store is unavailable,
     * it completes after about 15 s and the leases expire by TTL.
     */
    public Future<Void> stop() {
        return services.stop().onComplete(ignored -> table.close());
    }
}
