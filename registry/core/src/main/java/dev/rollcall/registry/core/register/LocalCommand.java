package dev.rollcall.registry.core.register;

import dev.rollcall.registry.model.ServiceDefinition;
import io.vertx.core.Future;
import java.util.List;

/**
 * What a {@link LocalRegistrar#command} can do with the instances of this agent. Its calls take no turn on the loop, so nothing changes
 * between a read and the change that follows from it. Confined to that loop, on which its futures complete too.
 */
public final class LocalCommand {
    private final Registrations registrations;
    private final LocalRegistrar registrar;

    LocalCommand(Registrations registrations, LocalRegistrar registrar) {
        this.registrations = registrations;
        this.registrar = registrar;
    }

    /** See {@link LocalInstances#withId}. */
    public List<LocalService> withId(String id) {
        return registrations.withId(id).stream().map(OwnedInstance::view).toList();
    }

    /** See {@link LocalRegistrar#register}. Throws if the definition is refused. */
    public Future<Void> register(ServiceDefinition definition, boolean keepChecks, String user) {
        return registrar.redefineNow(
                definition.name(),
                String.valueOf(definition.id()),
                () -> registrations.register(definition, keepChecks, user));
    }

    /** See {@link LocalInstances#awaitWritten}. Its result is 0 for an instance that is gone. */
    public Future<Long> awaitWritten(String service, String id, long timeoutMs) {
        return registrations
                .find(service, id)
                .map(found -> found.awaitWritten(timeoutMs))
                .orElseGet(() -> Future.succeededFuture(0L));
    }
}
