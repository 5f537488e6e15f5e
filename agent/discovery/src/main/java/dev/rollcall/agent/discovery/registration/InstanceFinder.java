package dev.rollcall.agent.discovery.registration;

import dev.rollcall.agent.discovery.access.LocalViews;
import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.register.LocalInstances;
import dev.rollcall.registry.core.register.LocalService;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the instance that a caller names by its label or its registered id, if the caller may change it. */
final class InstanceFinder {
    private static final int MAX_CHOICES = 20;

    private final Lookup table;

    private final LocalInstances instances;

    InstanceFinder(LocalInstances instances, Lookup table) {
        this.table = table;
        this.instances = instances;
    }

    /** Returns the local instances of all services that have this id. Checks no permission. */
    Future<List<LocalService>> withId(String id) {
        return instances.withId(id);
    }

    /** @param service null to find an instance of any service, by its exact registered id or by {@code service/id} */
    Future<ServiceInstance> local(Permit permit, @Nullable String service, String id) {
        if (service == null) {
            return withId(id)
                    .map(found -> found.stream()
                            .filter(one -> one.instance().registeredId().equals(id))
                            .toList())
                    .compose(found -> permit.requireAny(found, LocalViews::name))
                    .compose(own ->
                            own.isEmpty() && id.contains("/") ? qualified(permit, id) : Future.succeededFuture(own))
                    .map(own -> ofAnyService(LocalViews.ownersOfId(own), id));
        }
        String missing = "this agent has no instance " + service + "/" + id + ": register it, or ask its agent";
        return ofService(permit, Labels.of(service), id)
                .map(own -> choose(own, id).orElseThrow(() -> new RejectedException(404, missing)));
    }

    private Future<List<LocalService>> qualified(Permit permit, String name) {
        String[] parts = name.split("/", 2);
        Predicate<LocalService> named =
                one -> LocalViews.sharesIds(one) && LocalViews.name(one).equals(Labels.of(parts[0]));
        return withId(parts[1])
                .compose(all -> permit.requireAny(all.stream().filter(named).toList(), LocalViews::name));
    }

    /** Returns Consul's error for the id of a service or check. */
    static RejectedException unknownId(String kind, String id) {
        String advice = "Ensure that the " + kind + " ID is passed, not the " + kind + " name.";
        return new RejectedException(404, "Unknown " + kind + " ID \"" + id + "\". " + advice);
    }

    private static ServiceInstance ofAnyService(List<LocalService> found, String id) {
        if (found.isEmpty()) {
            throw unknownId("service", id);
        }
        // A saved service can have an id that the configuration got later.
        return single(found.stream().filter(one -> !one.configured()).map(LocalService::instance), id)
                .orElse(found.get(0).instance());
    }

    /** Returns the label of an instance of any agent. The label of a local instance needs no store. */
    Future<String> label(Permit permit, String service, String id) {
        return ofService(permit, service, id)
                .compose(own -> own.stream().anyMatch(one -> one.id().equals(id))
                        ? Future.succeededFuture(id)
                        : table.inspect(service)
                                .map(found -> found.view().instances())
                                .otherwise(own)
                                .map(all -> choose(all, id)
                                        .or(() -> choose(own, id))
                                        .map(ServiceInstance::id)
                                        .orElse(Labels.of(id))));
    }

    private Future<List<ServiceInstance>> ofService(Permit permit, String service, String id) {
        return permit.require(List.of(service))
                .compose(owner -> withId(id))
                .map(found -> found.stream()
                        .map(LocalService::instance)
                        .filter(one -> one.service().equals(service))
                        .toList());
    }

    /** A label counts before registered ids, which several agents can share. */
    private static Optional<ServiceInstance> choose(List<ServiceInstance> instances, String id) {
        return single(instances.stream().filter(one -> one.id().equalsIgnoreCase(id)), id)
                .or(() -> single(
                        instances.stream().filter(one -> one.registeredId().equalsIgnoreCase(id)), id));
    }

    private static Optional<ServiceInstance> single(Stream<ServiceInstance> matches, String id) {
        List<ServiceInstance> found = matches.limit(MAX_CHOICES).toList();
        if (found.size() > 1) {
            List<String> choices = found.stream()
                    .map(one -> one.registeredName() + "/" + one.id() + " at "
                            + one.agent().id())
                    .toList();
            throw new RejectedException(409, "several instances have the id " + id + ": name one of " + choices);
        }
        return found.stream().findFirst();
    }
}
