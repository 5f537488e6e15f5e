package dev.rollcall.agent.discovery.registration;

import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.register.OverrideChange;
import dev.rollcall.registry.core.register.SiteGuard;
import dev.rollcall.registry.core.register.heartbeat.HeartbeatInstances;
import dev.rollcall.registry.core.register.heartbeat.Sender;
import dev.rollcall.registry.model.InstanceUsers;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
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
            Predicate<ServiceInstance> isOutdated,
            OverrideChange initial,
            Sender sender) {
        ServiceInstance named =
                given.withDetails(given.details().withUsers(InstanceUsers.of(permit.userOrAgent(), "")));
        return permit.register(
                given.service(),
                () -> site.admit(given.service())
                        .compose(admitted -> instances.register(named, isOutdated, initial, sender)));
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
