package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.discovery.catalog.DiscoveryErrors;
import dev.rollcall.agent.discovery.registration.HeartbeatRegistrar;
import dev.rollcall.agent.discovery.registration.Registrar;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.register.OverrideChange;
import dev.rollcall.registry.core.register.heartbeat.Sender;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceOverride.Part;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Translates the changes of Eureka's API for the {@link Registrar}. Clients and replicating servers share them. Thread-safe. */
final class EurekaWrites {

    private static final Logger LOG = LoggerFactory.getLogger(EurekaWrites.class);

    private final Registrar registrar;
    private final HeartbeatRegistrar instances;
    private final Gate gate;

    EurekaWrites(Registrar registrar, Gate gate) {
        this.registrar = registrar;
        this.instances = registrar.heartbeats();
        this.gate = gate;
    }

    /** Eureka's clients log only the status of a response, so the log of the agent has the reason of a refusal. */
    Future<Void> register(Permit permit, String app, Fields given, boolean replicated, @Nullable Future<?> connection) {
        return Future.succeededFuture()
                .compose(start -> registerOrThrow(permit, app, given, replicated, senderAt(connection)))
                .onFailure(cause -> {
                    if (DiscoveryErrors.ofChange(cause) instanceof RejectedException rejected
                            && (rejected.status() == 400 || rejected.status() == 409)) {
                        LOG.warn(
                                "Eureka's API: an instance of {} is refused: {}",
                                PlainText.escape(JsonReader.shortened(app)),
                                PlainText.escape(String.valueOf(rejected.getMessage())));
                    }
                });
    }

    private static Sender senderAt(@Nullable Future<?> connection) {
        return new Sender(instance -> InstanceInfo.of(instance).renewalSeconds() * 1_000, connection);
    }

    private Future<Void> registerOrThrow(Permit permit, String app, Fields given, boolean replicated, Sender sender) {
        InstanceInfo info = InstanceInfo.parse(given, replicated, System.currentTimeMillis());
        ServiceInstance instance = info.toInstance();
        if (!instance.service().equals(Labels.of(app))) {
            throw new InvalidServiceException("app has to be the name in the path");
        }
        return permit.require(List.of(instance.service())).compose(owner -> {
            if (gate.isAuthenticationEnabled() && info.hasForeignVip()) {
                throw new InvalidServiceException(
                        "with authentication, vipAddress and secureVipAddress have to be the name in app,"
                                + " because another name could take the traffic of another service");
            }
            OverrideChange initial =
                    given.overridden().drains() ? override(permit, given.overridden()) : OverrideChange.NONE;
            // A registration without a time is the newest, whatever the clock of this agent says.
            Predicate<ServiceInstance> isOutdated = stored ->
                    given.has("lastDirtyTimestamp") && InstanceInfo.of(stored).version() > info.version();
            return instances.register(permit, instance, isOutdated, initial, sender);
        });
    }

    /**
     * Fails with status 404 if the client has to register again.
     *
     * @param version the time of the client's last change; 0 if it has sent none
     * @param connection see {@link Sender}
     */
    Future<Void> heartbeat(Permit permit, String app, String id, long version, @Nullable Future<?> connection) {
        return instances
                .heartbeat(
                        permit,
                        app,
                        id,
                        stored -> version <= InstanceInfo.of(stored).version(),
                        senderAt(connection))
                .compose(renewed -> renewed
                        ? Future.succeededFuture()
                        : Future.failedFuture(new RejectedException(404, "register again")));
    }

    /** A client that moves here cancels at its server, and that can arrive after its new registration. */
    Future<Void> cancel(Permit permit, String app, String id, boolean replicated) {
        return instances.deregister(permit, app, id, stored -> !replicated || InstanceInfo.of(stored).replicated);
    }

    /** Starts or ends the drain of any instance. */
    Future<Void> setStatus(Permit permit, String app, String id, EurekaStatus status) {
        return registrar
                .override(permit, app, id, override(permit, status), false)
                .mapEmpty();
    }

    private OverrideChange override(Permit permit, EurekaStatus status) {
        if (!status.drains()) {
            return new OverrideChange(InstanceOverride.NONE, Set.of(Part.DRAIN), "", permit.userOrAgent());
        }
        Instant now = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        InstanceOverride.Origin origin =
                registrar.origin(permit, Part.DRAIN, "set to " + status + " through Eureka's API", now, null);
        return new OverrideChange(InstanceOverride.drain(origin), Set.of(), "", permit.userOrAgent());
    }

    Future<Void> addMetadata(Permit permit, String app, String id, Map<String, String> added) {
        return instances.change(permit, app, id, stored -> {
            ServiceInstance changed =
                    InstanceInfo.of(stored).withMetadata(added).toInstance();
            // An operator may have ended a drain that the instance has reported.
            return changed.withStatus(stored.status())
                    .withDetails(changed.details().withReason(stored.details().reason()));
        });
    }
}
