package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.List;

/** Checks one external service and writes its record, without a lease. Confined to the loop of the agent's own services. */
public final class ExternalRegistration {
    private final HostAddresses addresses = new HostAddresses();
    private final String node;
    private final OwnedInstance registration;
    private List<Compare> conditions = List.of();

    /** Creates registrations with the loop, the store, the probes and the user of this agent. */
    public static final class Factory {
        private final OwnedInstance.Shared local;

        Factory(OwnedInstance.Shared local) {
            this.local = local;
        }

        public EventLoop loop() {
            return local.loop();
        }

        public KeyValue store() {
            return local.store();
        }

        public ExternalRegistration create(ExternalService service, Runnable criticalTooLong) {
            return new ExternalRegistration(local, service, criticalTooLong);
        }
    }

    private ExternalRegistration(OwnedInstance.Shared local, ExternalService service, Runnable criticalTooLong) {
        this.node = service.node();
        Owner owner = new Owner(criticalTooLong, local.owner().drainDelayMs());
        var shared = local.external(new AgentIdentity(node, 0), addresses, () -> conditions, owner);
        this.registration = new OwnedInstance(shared, service.definition(), OwnedInstance.Source.REQUEST);
    }

    private record Owner(Runnable deregister, long drainDelayMs) implements OwnedInstance.Owner {
        @Override
        public void criticalTooLong(OwnedInstance registration) {
            deregister.run();
        }

        /** The record has all of the state. */
        @Override
        public Future<Void> save(OwnedInstance registration) {
            return Future.succeededFuture();
        }
    }

    public String node() {
        return node;
    }

    /** Starts or changes the checks. Each later write has these conditions. */
    public void define(ExternalService service, List<Compare> newConditions) {
        conditions = newConditions;
        addresses.setHost(service.nodeAddress());
        registration.defineExternal(service);
    }

    /** Stops the checks, and leaves the record. */
    public void stop() {
        var unused = registration.stop();
    }

    public void deregister() {
        var unused = registration.deregister();
    }
}
