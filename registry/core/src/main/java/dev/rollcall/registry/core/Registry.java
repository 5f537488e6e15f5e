package dev.rollcall.registry;

import dev.rollcall.common.store.EventLoop;
import dev.rollcall.registry.check.Probes;
import dev.rollcall.registry.local.LocalServices;
import dev.rollcall.registry.local.LocalServicesOptions;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.table.EndpointTable;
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
