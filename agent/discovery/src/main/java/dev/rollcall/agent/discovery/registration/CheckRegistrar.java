package dev.rollcall.agent.discovery.registration;

import dev.rollcall.agent.discovery.access.LocalViews;
import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.registry.core.register.LocalChecks;
import dev.rollcall.registry.core.register.LocalNode;
import dev.rollcall.registry.core.register.LocalService;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The part of {@link Registrar} that changes single checks of this agent's instances and of its node. Thread-safe. */
public final class CheckRegistrar {
    private final LocalChecks checks;
    private final LocalNode node;
    private final InstanceFinder finder;
    private final TableSync table;
    private final Function<String, Future<List<LocalService>>> byCheck;

    CheckRegistrar(Registrar.Local local, InstanceFinder finder, TableSync table) {
        this.checks = local.checks();
        this.node = local.node();
        this.finder = finder;
        this.table = table;
        this.byCheck = local.instances()
                .index(service ->
                        service.checks().stream().map(CheckDefinition::id).collect(Collectors.toSet()));
    }

    /** Adds or replaces a check of the instance with a registered id, or of the node if that is empty. */
    public Future<?> add(Permit permit, String instance, CheckDefinition check) {
        CallerHost caller = CallerHost.of(permit);
        caller.requireMayRun(List.of(check));
        return instance.isEmpty()
                ? changeNode(permit, own -> own.addCheck(check))
                : table.change(finder.local(permit, null, instance), one -> {
                    caller.requireFits(check, one.address());
                    return checks.addCheck(one.service(), one.id(), check, permit.user());
                });
    }

    /** Removes the caller's checks with this id. */
    public Future<Void> remove(Permit permit, String id) {
        Function<ServiceInstance, Future<Void>> ofInstance =
                one -> checks.removeCheck(one.service(), one.id(), id, permit.user());
        return withCheck(permit, id, own -> own.removeCheck(id), ofInstance);
    }

    /** Sets the status of the caller's TTL checks with this id. */
    public Future<Void> report(Permit permit, String id, Status status, String output) {
        Function<ServiceInstance, Future<Void>> ofInstance =
                one -> checks.report(one.service(), one.id(), id, status, output);
        return withCheck(permit, id, own -> own.report(id, status, output), ofInstance);
    }

    /** Sets the status of a TTL check of one instance. */
    public Future<ServiceInstance> report(
            Permit permit, String service, String instance, String id, Status status, String output) {
        Future<ServiceInstance> target = finder.local(permit, service, instance);
        return table.change(target, one -> checks.report(one.service(), one.id(), id, status, output));
    }

    /** A check of the node can take each service of this agent out of traffic, like its maintenance mode. */
    private Future<Void> changeNode(Permit permit, Function<LocalNode, Future<Void>> change) {
        return permit.requireAgent().compose(owner -> {
            NodeState before = node.state();
            return change.apply(node)
                    .compose(done -> node.state().equals(before) ? Future.succeededFuture() : table.awaitAll());
        });
    }

    /** Changes each service of the caller that has a check with this id. Another team may use the same id, and so may the node. */
    private Future<Void> withCheck(
            Permit permit,
            String id,
            Function<LocalNode, Future<Void>> ofNode,
            Function<ServiceInstance, Future<Void>> change) {
        if (node.state().checks().stream().noneMatch(check -> check.id().equals(id) && !check.isMaintenance())) {
            return withCheck(permit, id, change);
        }
        return byCheck.apply(id)
                .compose(all -> all.isEmpty()
                        ? changeNode(permit, ofNode)
                        : withCheck(permit, id, change)
                                .compose(done -> permit.ownsAgent())
                                .compose(owner -> owner ? changeNode(permit, ofNode) : Future.succeededFuture()));
    }

    private Future<Void> withCheck(Permit permit, String id, Function<ServiceInstance, Future<Void>> change) {
        Future<List<LocalService>> owned = byCheck.apply(id).compose(all -> permit.requireAny(all, LocalViews::name));
        return owned.compose(all -> {
            List<Future<ServiceInstance>> changes = LocalViews.ownersOfId(all).stream()
                    .map(service -> table.change(Future.succeededFuture(service.instance()), change))
                    .toList();
            if (changes.isEmpty()) {
                throw InstanceFinder.unknownId("check", id);
            }
            return Future.join(changes).mapEmpty();
        });
    }
}
