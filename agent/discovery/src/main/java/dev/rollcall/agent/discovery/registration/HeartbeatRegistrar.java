package dev.rollcall.agent.discovery.registration;

import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.register.SiteGuard;
import dev.rollcall.registry.core.register.heartbeat.HeartbeatInstances;
import dev.rollcall.registry.core.register.heartbeat.Sender;
import dev.rollcall.registry.core.register.heartbeat.StatusRule;
import dev.rollcall.registry.model.InstanceUsers;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** Checks permissions for the instances that send heartbeats to any agent. Names and ids are labels or the registered ones. Thread-safe. */
public final class HeartbeatRegistrar {

    private final HeartbeatInstances instances;
    private final SiteGuard site;

    HeartbeatRegistrar(HeartbeatInstances instances, SiteGuard site) {
        this.instances = instances;
        this.site = site;
    }

    /** See {@link HeartbeatInstances#register}. */
    public Future<Void> register(
            Permit permit,
            ServiceInstance given,
            List<String> aliases,
            Predicate<ServiceInstance> isOutdated,
            StatusRule rule,
            Sender sender) {
        if (aliases.size() > HeartbeatInstances.MAX_ALIASES) {
            throw new InvalidServiceException(
                    "an instance has at most " + HeartbeatInstances.MAX_ALIASES + " further names");
        }
        InstanceUsers users = InstanceUsers.of(permit.userOrAgent(), "");
        StatusRule named = (next, stored, drained) -> {
            StatusRule.Decision decision = rule.decide(next, stored, drained);
            ServiceInstance reported = decision.reported();
            return new StatusRule.Decision(
                    reported.withDetails(reported.details().withUsers(users)), decision.change());
        };
        Future<Void> permitted = Future.succeededFuture();
        for (String alias : aliases) {
            permitted = permitted.compose(previous -> permit.register(Labels.of(alias), Future::succeededFuture));
        }
        return permitted.compose(all -> permit.register(
                given.service(),
                () -> site.admit(given.service())
                        .compose(admitted -> instances.register(given, aliases, isOutdated, named, sender))));
    }

    /** See {@link HeartbeatInstances#override}. Returns false if there is no instance that sends heartbeats. */
    public Future<Boolean> setStatus(Permit permit, String name, String id, StatusRule rule) {
        String service = Labels.of(name);
        return permit.require(List.of(service))
                .compose(owner -> instances.override(service, Labels.of(id), rule, permit.writer(service)))
                .map(Optional::isPresent);
    }

    /** See {@link HeartbeatInstances#heartbeat}. */
    public Future<Boolean> heartbeat(
            Permit permit, String name, String id, Predicate<ServiceInstance> isCurrent, Sender sender) {
        String service = Labels.of(name);
        return permit.register(service, () -> instances.heartbeat(service, Labels.of(id), isCurrent, sender));
    }

    /** See {@link HeartbeatInstances#change}. */
    public Future<Void> change(Permit permit, String name, String id, UnaryOperator<ServiceInstance> change) {
        String service = Labels.of(name);
        InstanceUsers users = InstanceUsers.of(permit.userOrAgent(), "");
        UnaryOperator<ServiceInstance> named = stored -> {
            ServiceInstance changed = change.apply(stored);
            return changed.withDetails(changed.details().withUsers(users));
        };
        return permit.register(service, () -> instances.change(service, Labels.of(id), named));
    }

    /** See {@link HeartbeatInstances#deregister}. */
    public Future<Void> deregister(Permit permit, String name, String id, Predicate<ServiceInstance> isMeant) {
        String service = Labels.of(name);
        return permit.register(
                service, () -> instances.deregister(service, Labels.of(id), isMeant, permit.userOrAgent()));
    }
}
