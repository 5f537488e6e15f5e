package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.register.InstanceModes.Drain;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Registers, changes and deregisters the instances of this agent. Thread-safe;
 * futures complete on the caller's context.
 *
 * <p>A change takes the user that requests it, for records and history; the empty text stands for this agent. It checks no permission.
 * It fails with {@link UnknownServiceException} if this agent has not registered the instance, and with {@link
 * InvalidServiceException} if it is not possible.
 */
public final class LocalRegistrar {
    private final EventLoop loop;
    private final Registrations registrations;
    private final SiteGuard site;
    private final LocalModes modes;
    private final LocalSaves saves;

    LocalRegistrar(EventLoop loop, Registrations registrations, SiteGuard site, LocalModes modes, LocalSaves saves) {
        this.loop = loop;
        this.registrations = registrations;
        this.site = site;
        this.modes = modes;
        this.saves = saves;
    }

    /**
     * Registers an instance, or changes a registered one with the same service and id in place. Traffic is not
     * interrupted by a change of tags, metadata or checks. Completes when the agent has saved it, before the store has
     * the instance.
     *
     * @param definition must have an id
     * @param keepChecks whether checks of a registered instance stay if the definition has none with their id
     */
    public Future<Void> register(ServiceDefinition definition, boolean keepChecks, String user) {
        return command(definition.name(), own -> own.register(definition, keepChecks, user));
    }

    /** Runs a registration of a service as one task on the loop, unless this agent may register nothing. */
    public <T> Future<T> command(String service, Function<LocalCommand, Future<T>> task) {
        Supplier<Future<T>> run = () -> task.apply(new LocalCommand(registrations, this));
        return site.refusal() == null ? loop.call(run) : site.admit(service).compose(renamed -> loop.call(run));
    }

    /**
     * Deregisters an instance without a drain delay: writes its status as draining, then deletes it. Completes when the
     * store has deleted it; if the store is unavailable, after up to 10 s, and the instance expires by TTL. Services of
     * the agent's configuration cannot be deregistered.
     */
    public Future<Void> deregister(String service, String id, String user) {
        return loop.call(() -> deregister(registrations.requireChangeable(service, id), Drain.DEREGISTERED, user));
    }

    Future<Void> deregister(OwnedInstance registration, Drain reason, String user) {
        Future<?> drained = registration.reconciler().isInStore()
                ? modes.writeDraining(List.of(registration), reason, user).otherwiseEmpty()
                : Future.succeededFuture();
        Future<Void> gone = registrations.remove(registration, drained.compose(ignored -> registration.deregister()));
        saves.changed(registration, true);
        return Future.join(gone, saves.save()).mapEmpty();
    }

    /**
     * Replaces the services of the agent's configuration. Those that have not changed are not touched, changed ones keep their
     * traffic and their drain, and the others are deregistered in the background.
     */
    public Future<ReloadResult> reconfigure(List<ServiceDefinition> configured) {
        return loop.call(() -> {
            ReloadResult done = registrations.reconfigure(configured, gone -> deregister(gone, Drain.UNCONFIGURED, ""));
            return saves.saveAllIf(!done.changed().isEmpty()).map(done);
        });
    }

    /** Returns why a restart would lose the last changes; empty if they are saved. */
    public Optional<String> saveProblem() {
        return saves.problem();
    }

    /** Runs a change of the definition of an instance, which returns whether anything has changed, and saves it. */
    Future<Void> redefine(String service, String id, BooleanSupplier change) {
        return loop.call(() -> redefineNow(service, id, change));
    }

    Future<Void> redefineNow(String service, String id, BooleanSupplier change) {
        if (change.getAsBoolean()) {
            saves.changed(registrations.require(service, id), true);
        }
        return saves.save();
    }
}
