package dev.rollcall.registry.core.register;

import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Reads the state of the instances that this agent has registered. Thread-safe; futures complete on the caller's context. */
public final class LocalInstances {
    private final EventLoop loop;
    private final Registrations registrations;

    LocalInstances(EventLoop loop, Registrations registrations) {
        this.loop = loop;
        this.registrations = registrations;
    }

    /** Returns the state of all local services. */
    public Future<List<LocalService>> list() {
        return loop.call(() -> Future.succeededFuture(
                registrations.all().stream().map(OwnedInstance::view).toList()));
    }

    /** Returns the state of one local service; empty if there is no such instance. */
    public Future<Optional<LocalService>> find(String service, String id) {
        return loop.call(
                () -> Future.succeededFuture(registrations.find(service, id).map(OwnedInstance::view)));
    }

    /** Returns the instances of all services that have this id, as their label or as registered. */
    public Future<List<LocalService>> withId(String id) {
        return loop.call(() -> Future.succeededFuture(
                registrations.withId(id).stream().map(OwnedInstance::view).toList()));
    }

    /**
     * Waits until the store has the current state of an instance, or nothing can be written for it. Fails with {@link
     * RegistrationRefusedException}, or after the timeout.
     *
     * @return the revision of its record; 0 if there is none
     */
    public Future<Long> awaitWritten(String service, String id, long timeoutMs) {
        return loop.call(() -> registrations.require(service, id).awaitWritten(timeoutMs));
    }

    /**
     * Creates an index, for an API with names of its own.
     *
     * @param naming returns the names of a service; runs once for each change of a definition
     * @return finds the services with a name, in a time that does not depend on the number of the others
     */
    public Function<String, Future<List<LocalService>>> index(Function<ServiceDefinition, Set<String>> naming) {
        RegistrationIndex index = new RegistrationIndex(naming);
        loop.run(() -> registrations.addIndex(index));
        return name -> loop.call(() -> Future.succeededFuture(
                index.find(name).stream().map(OwnedInstance::view).toList()));
    }

    /** Returns the estimated memory of the services that have registered themselves. */
    public long heapBytes() {
        return registrations.heapBytes();
    }
}
