package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.discovery.catalog.DiscoveryErrors;
import dev.rollcall.agent.discovery.registration.HeartbeatRegistrar;
import dev.rollcall.agent.discovery.registration.Registrar;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.register.OverrideChange;
import dev.rollcall.registry.core.register.heartbeat.Sender;
import dev.rollcall.registry.core.register.heartbeat.StatusRule;
import dev.rollcall.registry.core.store.HostLookup;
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
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Translates the changes of Eureka's API for the {@link Registrar}. Clients and replicating servers share them. Thread-safe. */
final class EurekaWrites {

    private static final Logger LOG = LoggerFactory.getLogger(EurekaWrites.class);

    private final Registrar registrar;
    private final HeartbeatRegistrar instances;
    private final CalledAddress addresses;

    EurekaWrites(Registrar registrar, HostLookup hosts) {
        this.registrar = registrar;
        this.instances = registrar.heartbeats();
        this.addresses = new CalledAddress(hosts);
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
        String service = Labels.of(app);
        if (!Labels.of(given.text("app")).equals(service)) {
            throw new InvalidServiceException("app has to be the name in the path");
        }
        StatusState sent =
                new StatusState(info.status(), given.overridden() == EurekaStatus.UNKNOWN ? null : given.overridden());
        StatusRule rule = (next, stored, drained) -> {
            StatusState before = stored == null ? null : InstanceInfo.stateOf(stored, drained);
            StatusState after = StatusState.registered(before, sent, replicated);
            return new StatusRule.Decision(info.with(after).toInstance(next.address()), drain(permit, drained, after));
        };
        // A registration without a time is the newest, whatever the clock of this agent says.
        Predicate<ServiceInstance> isOutdated = stored ->
                given.has("lastDirtyTimestamp") && InstanceInfo.of(stored).version() > info.version();
        return permit.require(List.of(service))
                .compose(owner -> addresses.of(given.text("hostName"), given.text("ipAddr")))
                .compose(address ->
                        instances.register(permit, info.toInstance(address), info.aliases(), isOutdated, rule, sender));
    }

    /**
     * Fails with status 404 if the client has to register again.
     *
     * @param version the time of the client's last change; 0 if it has sent none
     * @param connection see {@link Sender}
     */
    Future<Void> heartbeat(Permit permit, String app, String id, long version, @Nullable Future<?> connection) {
        return instances
                .heartbeat(permit, app, id, stored -> isCurrent(InstanceInfo.of(stored), version), senderAt(connection))
                .compose(renewed -> renewed
                        ? Future.succeededFuture()
                        : Future.failedFuture(new RejectedException(404, "register again")));
    }

    private static boolean isCurrent(InstanceInfo stored, long version) {
        return version <= stored.version() && stored.status() != EurekaStatus.UNKNOWN;
    }

    /** A client that moves here cancels at its server, and that can arrive after its new registration. */
    Future<Void> cancel(Permit permit, String app, String id, boolean replicated) {
        return instances.deregister(permit, app, id, stored -> !replicated || InstanceInfo.of(stored).replicated);
    }

    /**
     * Overrides the status of an instance. One of another API is drained instead, or its drain ends.
     *
     * @param version replaces an earlier time of the last change
     */
    Future<Void> override(Permit permit, String app, String id, EurekaStatus status, long version) {
        boolean drains = status != EurekaStatus.UP && status != EurekaStatus.UNKNOWN;
        OverrideChange ofOthers = drains ? startDrain(permit, status) : endDrain(permit);
        return changeStatus(permit, app, id, before -> before.overridden(status), version, ofOthers);
    }

    /** Like {@link #override}. After the status {@code UNKNOWN}, the next heartbeat makes the client report its own. */
    Future<Void> endOverride(Permit permit, String app, String id, EurekaStatus status, long version) {
        return changeStatus(permit, app, id, before -> before.withoutOverride(status), version, endDrain(permit));
    }

    private Future<Void> changeStatus(
            Permit permit,
            String app,
            String id,
            UnaryOperator<StatusState> change,
            long version,
            OverrideChange ofOthers) {
        StatusRule rule = (stored, same, drained) -> {
            StatusState before = InstanceInfo.stateOf(stored, drained);
            StatusState after = change.apply(before);
            ServiceInstance next = after.equals(before)
                    ? stored
                    : InstanceInfo.of(stored)
                            .with(after)
                            .withVersionAtLeast(version)
                            .toInstance(stored.address());
            return new StatusRule.Decision(next, drain(permit, drained, after));
        };
        return instances
                .setStatus(permit, app, id, rule)
                .compose(found -> found
                        ? Future.succeededFuture()
                        : registrar.override(permit, app, id, ofOthers, false).mapEmpty());
    }

    private OverrideChange drain(Permit permit, boolean drained, StatusState after) {
        if (drained == after.isDrained()) {
            return OverrideChange.NONE;
        }
        return drained ? endDrain(permit) : startDrain(permit, EurekaStatus.OUT_OF_SERVICE);
    }

    private static OverrideChange endDrain(Permit permit) {
        return new OverrideChange(InstanceOverride.NONE, Set.of(Part.DRAIN), "", permit.userOrAgent());
    }

    private OverrideChange startDrain(Permit permit, EurekaStatus status) {
        Instant now = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        InstanceOverride.Origin origin =
                registrar.origin(permit, Part.DRAIN, "set to " + status + " through Eureka's API", now, null);
        return new OverrideChange(InstanceOverride.drain(origin), Set.of(), "", permit.userOrAgent());
    }

    Future<Void> addMetadata(Permit permit, String app, String id, Map<String, String> added) {
        return instances.change(permit, app, id, stored -> {
            ServiceInstance changed =
                    InstanceInfo.of(stored).withMetadata(added).toInstance(stored.address());
            // An operator may have ended a drain that the instance has reported.
            return changed.withStatus(stored.status())
                    .withDetails(changed.details().withReason(stored.details().reason()));
        });
    }
}
