package dev.rollcall.agent.http.consul;

import dev.rollcall.agent.access.LocalViews;
import dev.rollcall.agent.access.Permit;
import dev.rollcall.agent.access.ToleratedRequests;
import dev.rollcall.agent.http.Parameters;
import dev.rollcall.agent.http.body.RejectedException;
import dev.rollcall.agent.http.consul.common.JsonBody;
import dev.rollcall.net.text.Labels;
import dev.rollcall.registry.Registry;
import dev.rollcall.registry.local.LocalNode;
import dev.rollcall.registry.local.LocalService;
import dev.rollcall.registry.local.LocalServices;
import dev.rollcall.registry.local.RegistrationRefusedException;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import io.vertx.ext.web.RoutingContext;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Routes below {@code /v1/agent} that register services and checks with this agent, and change their status. */
final class RegistrationRoutes {
    /** If the store is unavailable, the instance expires by TTL. */
    private static final long STORE_WAIT_MS = 2_000;

    private final LocalServices services;
    private final TableSync table;
    private final String agent;
    private final Function<String, Future<List<LocalService>>> byLabel;
    private final Function<String, Future<List<LocalService>>> byCheck;
    private final Function<String, Future<List<LocalService>>> byFormerCheck;

    /** @param agent name of this agent */
    RegistrationRoutes(Registry registry, String agent) {
        this.services = registry.services();
        this.table = new TableSync(registry);
        this.agent = agent;
        // A saved service can have a label from another name of the agent, and a configured one has its own.
        this.byLabel = services.index(service -> Set.of(Labels.ofInstance(service.registeredId(), agent)));
        this.byCheck = services.index(
                service -> service.checks().stream().map(CheckDefinition::id).collect(Collectors.toSet()));
        this.byFormerCheck = services.index(service -> Attributes.of(service.attributes())
                .renumberedChecks(service.registeredId())
                .keySet());
    }

    void register(RoutingContext context) {
        ServiceDefinition definition =
                ServiceBody.parse(JsonBody.tolerant(context, body -> "service " + body.text("Name")), agent);
        boolean replace = Parameters.flag(context, "replace-existing-checks");
        String label = Objects.requireNonNull(definition.id());
        String name = definition.name();
        Permit permit = Permit.of(context);
        respond(
                context,
                permit.register(
                        name,
                        () -> byLabel.apply(label)
                                .compose(same ->
                                        // The registration replaces those with the same id.
                                        permit.requireAffected(same.stream()
                                                        .map(LocalViews::name)
                                                        .toList())
                                                .compose(owner -> register(permit, definition, !replace, same)))));
    }

    /** @param same the services with the id of the definition */
    private Future<Void> register(
            Permit permit, ServiceDefinition definition, boolean keepChecks, List<LocalService> same) {
        same.forEach(RegistrationRoutes::requireNotConfigured);
        String name = definition.name();
        String label = Objects.requireNonNull(definition.id());
        boolean isNew =
                same.stream().noneMatch(other -> other.instance().service().equals(name));
        LocalServices requested = services.as(permit.user());
        return requested
                .register(definition, keepChecks)
                .compose(ignored -> table.awaitAccepted(name, label))
                .recover(cause -> isNew && cause instanceof RegistrationRefusedException
                        ? withinTime(requested.deregister(name, label)).transform(undone -> Future.failedFuture(cause))
                        : Future.failedFuture(cause))
                .compose(accepted -> deregisterOthers(permit, name, label));
    }

    /** Returns the services for the changes of a request. */
    private LocalServices services(RoutingContext context) {
        return services.as(Permit.of(context).user());
    }

    private static void requireNotConfigured(LocalService service) {
        if (service.configured()) {
            throw new InvalidServiceException(
                    "service ID \"" + service.instance().id()
                            + "\" is defined by the agent's flags or services file: change it there, or use another ID");
        }
    }

    /** Deregisters the service that had the same id before: an id is unique on an agent, and not only in a service. */
    private Future<Void> deregisterOthers(Permit permit, String name, String label) {
        return byLabel.apply(label)
                .compose(same -> permit.requireAny(same, LocalViews::name))
                .compose(same -> Future.join(same.stream()
                                .filter(other -> !other.configured())
                                .map(LocalService::instance)
                                .filter(other -> !(other.service().equals(name)
                                        && other.id().equals(label)))
                                .map(other ->
                                        withinTime(services.as(permit.user()).deregister(other.service(), other.id())))
                                .toList())
                        .mapEmpty());
    }

    void deregister(RoutingContext context) {
        withService(
                context,
                context.pathParam("id"),
                service -> withinTime(services(context).deregister(service.service(), service.id())));
    }

    void maintenance(RoutingContext context) {
        withService(
                context,
                context.pathParam("id"),
                service -> services(context)
                        .setMaintenance(service.service(), service.id(), required(context, "enable"), reason(context)));
    }

    /** Maintenance mode of this agent, which applies to all its services. */
    void agentMaintenance(RoutingContext context) {
        boolean enable = required(context, "enable");
        Future<?> shown = Permit.of(context)
                .ownsAgent()
                .compose(owner -> owner
                        ? services(context).setAgentMaintenance(enable, reason(context))
                        : maintainEach(context, enable))
                .compose(ignored -> awaitAll());
        respond(context, shown);
    }

    /** The mode of the agent would also apply to services that other teams register later. */
    private Future<Void> maintainEach(RoutingContext context, boolean enable) {
        Permit permit = Permit.of(context);
        return services.isAgentInMaintenance()
                .compose(agentMode -> services.list().compose(all -> {
                    if (all.isEmpty() || (agentMode && !enable)) {
                        throw permit.notOwnerOfAgent();
                    }
                    return permit.requireAffected(
                                    all.stream().map(LocalViews::name).toList())
                            .compose(owner -> Future.join(all.stream()
                                    .map(LocalService::instance)
                                    .map(each -> services(context)
                                            .setTeamMaintenance(each.service(), each.id(), enable, reason(context)))
                                    .toList()))
                            .mapEmpty();
                }));
    }

    void registerCheck(RoutingContext context) {
        JsonBody body = JsonBody.tolerant(context, check -> "check " + check.text("Name"));
        String serviceId = body.text("ServiceID");
        if (body.text("Name").isEmpty()) {
            throw new InvalidServiceException("Missing check name");
        }
        CheckDefinition check = CheckBody.parse(body, body.text("Name"), "");
        if (serviceId.isEmpty()) {
            respond(context, changeNode(context, node -> node.addCheck(check)));
        } else {
            withService(
                    context, serviceId, service -> services(context).addCheck(service.service(), service.id(), check));
        }
    }

    /** A check of the node can take each service of this agent out of traffic, like its maintenance mode. */
    private Future<Void> changeNode(RoutingContext context, Function<LocalNode, Future<Void>> change) {
        Permit permit = Permit.of(context);
        return permit.ownsAgent().compose(owner -> {
            if (!owner) {
                throw permit.notOwnerOfAgent();
            }
            NodeState before = services.node().state();
            return change.apply(services.node())
                    .compose(done -> services.node().state().equals(before) ? Future.succeededFuture() : awaitAll());
        });
    }

    private Future<Void> awaitAll() {
        return services.list()
                .compose(all -> Future.join(all.stream()
                        .map(LocalService::instance)
                        .map(service -> table.await(service.service(), service.id()))
                        .toList()))
                .mapEmpty();
    }

    void deregisterCheck(RoutingContext context) {
        String id = context.pathParam("id");
        respond(
                context,
                withCheck(
                        context,
                        id,
                        node -> node.removeCheck(id),
                        service -> services(context).removeCheck(service.service(), service.id(), id)));
    }

    /** Sets the status of a TTL check, with the parameter {@code note} as its output. */
    void report(RoutingContext context, Status status) {
        report(context, status, context.request().getParam("note", ""));
    }

    void update(RoutingContext context) {
        JsonBody body = JsonBody.tolerant(context, update -> "check/update");
        Status status = switch (body.text("Status")) {
            case Check.PASSING -> Status.PASSING;
            case Check.WARNING -> Status.WARNING;
            case Check.CRITICAL -> Status.CRITICAL;
            default -> throw new InvalidServiceException("Invalid check status: use passing, warning or critical");
        };
        String output = body.text("Output");
        body.refuseUnread();
        report(context, status, output);
    }

    private void report(RoutingContext context, Status status, String output) {
        String id = context.pathParam("id");
        respond(context, byFormerCheck.apply(id).compose(renumbered -> {
            if (renumbered.isEmpty()) {
                return report(context, id, status, output);
            }
            Instance owner = renumbered.get(0).instance();
            String current = Attributes.of(owner.details().attributes())
                    .renumberedChecks(owner.registeredId())
                    .getOrDefault(id, id);
            ToleratedRequests.of(context)
                    .accept("a report to " + id + " went to " + current + ", because Check counts before Checks");
            // A TTL check with the former id can remain from an earlier registration.
            return report(context, id, status, output)
                    .transform(direct -> report(context, current, status, output)
                            .recover(cause ->
                                    direct.succeeded() ? Future.succeededFuture() : Future.failedFuture(cause)));
        }));
    }

    private Future<Void> report(RoutingContext context, String id, Status status, String output) {
        return withCheck(
                context,
                id,
                node -> node.report(id, status, output),
                service -> services.report(service.service(), service.id(), id, status, output));
    }

    private void withService(RoutingContext context, String id, Function<Instance, Future<Void>> change) {
        respond(
                context,
                change(
                        service(id)
                                .compose(service -> Permit.of(context)
                                        .requireAffected(List.of(service.service()))
                                        .map(service)),
                        change));
    }

    private Future<Void> change(Future<Instance> target, Function<Instance, Future<Void>> change) {
        return target.compose(
                service -> change.apply(service).compose(done -> table.await(service.service(), service.id())));
    }

    private Future<Instance> service(String id) {
        return byLabel.apply(Labels.ofInstance(id, agent))
                .map(same -> same.stream()
                        // A saved service can have an id that the configuration got later.
                        .sorted(Comparator.comparing(LocalService::configured))
                        .map(LocalService::instance)
                        .filter(instance -> instance.registeredId().equals(id))
                        .findFirst()
                        .orElseThrow(() -> new RejectedException(
                                404,
                                "Unknown service ID \"" + id
                                        + "\". Ensure that the service ID is passed, not the service name.")));
    }

    /** Changes each service of the caller that has a check with this id. Another team may use the same id, and so may the node. */
    private Future<Void> withCheck(
            RoutingContext context,
            String id,
            Function<LocalNode, Future<Void>> ofNode,
            Function<Instance, Future<Void>> change) {
        if (services.node().state().checks().stream()
                .noneMatch(check -> check.id().equals(id) && !check.isMaintenance())) {
            return withCheck(context, id, change);
        }
        return byCheck.apply(id)
                .compose(all -> all.isEmpty()
                        ? changeNode(context, ofNode)
                        : withCheck(context, id, change)
                                .compose(done -> Permit.of(context).ownsAgent())
                                .compose(owner -> owner ? changeNode(context, ofNode) : Future.succeededFuture()));
    }

    private Future<Void> withCheck(RoutingContext context, String id, Function<Instance, Future<Void>> change) {
        return byCheck.apply(id)
                .compose(all -> Permit.of(context).requireAny(all, LocalViews::name))
                .compose(all -> {
                    List<Future<Void>> changes = all.stream()
                            .map(service -> change(Future.succeededFuture(service.instance()), change))
                            .toList();
                    if (changes.isEmpty()) {
                        throw new RejectedException(
                                404,
                                "Unknown check ID \"" + id
                                        + "\". Ensure that the check ID is passed, not the check name.");
                    }
                    return Future.join(changes).mapEmpty();
                });
    }

    private static Future<Void> withinTime(Future<Void> change) {
        return change.timeout(STORE_WAIT_MS, TimeUnit.MILLISECONDS)
                .recover(failure ->
                        failure instanceof TimeoutException ? Future.succeededFuture() : Future.failedFuture(failure));
    }

    private static String reason(RoutingContext context) {
        return context.request().getParam("reason", "");
    }

    private static boolean required(RoutingContext context, String name) {
        if (context.request().getParam(name, "").isEmpty()) {
            throw new InvalidServiceException("Missing value for " + name);
        }
        return Parameters.flag(context, name);
    }

    /** Sends an empty response when a change is done, or its error. */
    private static void respond(RoutingContext context, Future<?> change) {
        change.onSuccess(ignored -> context.response().end()).onFailure(context::fail);
    }
}
