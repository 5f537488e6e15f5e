package dev.rollcall.registry.local;

import dev.rollcall.common.store.EventLoop;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValue.Compare;
import io.vertx.core.Future;
import java.util.List;

/** Checks one external service and writes its record, without a lease. Confined to the loop of the agent's own services. */
public final class ExternalRegistration {
    private final HostAddresses addresses = new HostAddresses();
    private final String node;
    private final Registration registration;
    private List<Compare> conditions = List.of();

    /** Creates registrations with the loop, the store, the probes and the user of this agent. */
    public static final class Factory {
        private final Registration.Shared local;

        Factory(Registration.Shared local) {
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

    private ExternalRegistration(Registration.Shared local, ExternalService service, Runnable criticalTooLong) {
        this.node = service.node();
        Owner owner = new Owner(criticalTooLong, local.owner().drainDelayMs());
        var shared = local.external(new AgentIdentity(node, 0), addresses, () -> conditions, owner);
        this.registration = new Registration(shared, service.definition(), Registration.Source.REQUEST);
    }

    private record Owner(Runnable deregister, long drainDelayMs) implements Registration.Owner {
        @Override
        public void criticalTooLong(Registration registration) {
            deregister.run();
        }

        /** The record has all of the state. */
        @Override
        public Future<Void> save(Registration registration) {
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
