package dev.rollcall.agent.http.consul;

import dev.rollcall.agent.access.Permit;
import dev.rollcall.agent.http.body.RejectedException;
import dev.rollcall.agent.http.consul.common.JsonBody;
import dev.rollcall.net.text.Labels;
import dev.rollcall.registry.agents.AgentRecord;
import dev.rollcall.registry.agents.ExternalNode;
import dev.rollcall.registry.agents.NodeList;
import dev.rollcall.registry.agents.Nodes;
import dev.rollcall.registry.external.ExternalNodes;
import dev.rollcall.registry.external.ExternalServices;
import dev.rollcall.registry.local.ExternalService;
import dev.rollcall.registry.local.RequestFailedException;
import dev.rollcall.registry.local.StoreWriter;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.port.KeyValue;
import io.vertx.core.Future;
import io.vertx.ext.web.RoutingContext;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The routes that change the catalog directly: nodes and services without an agent, and the removal of a vanished agent. */
final class ExternalRoutes {
    private final ExternalServices external;
    private final ExternalNodes nodes;
    private final NodeList listed;
    private final String datacenter;

    ExternalRoutes(ExternalServices external, ExternalNodes nodes, NodeList listed, String datacenter) {
        this.external = external;
        this.nodes = nodes;
        this.listed = listed;
        this.datacenter = datacenter;
    }

    void register(RoutingContext context) {
        JsonBody fields = body(context);
        // This is no parameter, because 0.2.0 would ignore that, and write.
        boolean dryRun = fields.flag("RollcallDryRun");
        CatalogBody body = CatalogBody.parse(fields);
        ServiceDefinition service = body.service();
        Permit permit = Permit.of(context);
        String name = body.node().name();
        if (dryRun) {
            respond(context, rehearse(permit, body));
        } else if (service != null) {
            respond(
                    context,
                    permit.require(List.of(service.name()))
                            .compose(owner -> permit.ownsAll())
                            .compose(ownsNode -> register(permit, body, service, ownsNode)));
        } else if (body.serviceId().isEmpty()) {
            respond(
                    context,
                    permit.requireAll()
                            .compose(owner -> writeNode(permit, body))
                            .compose(written -> nodes.copyToServices(name, permit::writer)));
        } else {
            respond(
                    context,
                    updateChecks(context, body)
                            .compose(done -> body.nodeChecks().isEmpty()
                                    ? Future.succeededFuture()
                                    : permit.requireAll()
                                            .compose(owner -> writeNode(permit, body))
                                            .compose(written -> nodes.copyToServices(name, permit::writer))));
        }
    }

    /** Fails as the registration of a service or a node would, and writes nothing. */
    private Future<?> rehearse(Permit permit, CatalogBody body) {
        ServiceDefinition service = body.service();
        String name = body.node().name();
        if (service == null && !body.serviceId().isEmpty()) {
            throw new InvalidServiceException("RollcallDryRun needs the Service of these checks");
        }
        if (service == null) {
            return permit.requireAll()
                    .compose(owner -> nodes.change(
                            name, stored -> Optional.of(body.after(stored)), withoutEffect(permit.nodeWriter())));
        }
        return permit.require(List.of(service.name()))
                .compose(owner -> nodes.find(name))
                .compose(stored -> known(permit, body, service.name(), stored))
                .compose(known -> external.register(
                        service.name(),
                        String.valueOf(service.id()),
                        earlier -> body.serviceAfter(earlier, body.after(known), permit.userOrAgent()),
                        withoutEffect(permit.writer(service.name()))));
    }

    /** The store checks permissions and space also for a write whose condition is false. */
    private static StoreWriter withoutEffect(StoreWriter writer) {
        return (conditions, operations) -> writer.write(
                        List.of(new KeyValue.Compare(conditions.get(0).key(), Long.MAX_VALUE)), operations)
                .map(new KeyValue.TxnResult(true, 0, List.of()));
    }

    /** Returns whether the node has changed. */
    private Future<Boolean> writeNode(Permit permit, CatalogBody body) {
        return changeNode(permit, body.node().name(), stored -> Optional.of(body.after(stored)));
    }

    private Future<Boolean> changeNode(Permit permit, String name, UnaryOperator<Optional<ExternalNode>> change) {
        return nodes.change(name, change, permit.nodeWriter())
                .compose(revision -> listed.awaitExternal(revision).map(revision != 0));
    }

    /** A caller who may not write the node, or whose node exceeds the limit, describes it for this service alone. */
    private Future<Void> register(Permit permit, CatalogBody body, ServiceDefinition service, boolean ownsNode) {
        String name = body.node().name();
        // Such a request may name an agent, which needs no record.
        boolean onlyService = body.keepNode() && body.nodeChecks().isEmpty();
        return nodes.find(name)
                .compose(before -> known(permit, body, service.name(), before).compose(known -> {
                    ExternalNode node = body.after(known);
                    return define(
                                    permit,
                                    service.name(),
                                    String.valueOf(service.id()),
                                    earlier -> body.serviceAfter(earlier, node, permit.userOrAgent()))
                            .compose(defined -> !ownsNode
                                    ? Future.succeededFuture()
                                    : (onlyService
                                                    ? Future.succeededFuture(false)
                                                    : writeNode(permit, body).recover(ExternalRoutes::unlessRefused))
                                            .compose(written -> nodes.find(name))
                                            .compose(after -> after.revision() == before.revision()
                                                    ? Future.succeededFuture()
                                                    : nodes.copyToServices(name, permit::writer)));
                }));
    }

    /** Returns the node as it is: its record, or else what this service or another one of the caller says. */
    private Future<Optional<ExternalNode>> known(
            Permit permit, CatalogBody body, String service, ExternalNodes.Stored stored) {
        if (stored.node().isPresent() || !body.keepNode()) {
            return Future.succeededFuture(stored.node());
        }
        return external.matching(one -> one.node().equals(body.node().name()))
                .compose(found -> permit.select(found, ExternalServices.Entry::service))
                .compose(own -> own.stream()
                        .max(Comparator.comparing(entry -> entry.service().equals(service)))
                        .map(entry -> external.find(entry.service(), entry.id()))
                        .orElse(Future.succeededFuture(Optional.empty())))
                .map(any -> any.map(one -> new ExternalNode(one.node(), one.nodeAddress(), one.nodeState())));
    }

    private static Future<Boolean> unlessRefused(Throwable cause) {
        boolean refused = cause instanceof RejectedException
                || (cause instanceof RequestFailedException failed
                        && failed.kind() == RequestFailedException.Kind.CONFLICT);
        return refused ? Future.succeededFuture(false) : Future.failedFuture(cause);
    }

    private JsonBody body(RoutingContext context) {
        JsonBody body = JsonBody.of(context);
        if (body.text("Node").isEmpty()) {
            throw new InvalidServiceException("Must provide node");
        }
        if (!List.of("", datacenter).contains(body.text("Datacenter"))) {
            throw new InvalidServiceException("No path to datacenter: use " + datacenter + ", or leave Datacenter out");
        }
        body.refuseScopes();
        body.ignore("WriteRequest");
        return body;
    }

    private Future<Instance> updateChecks(RoutingContext context, CatalogBody body) {
        String node = body.node().name();
        String label = Labels.ofInstance(body.serviceId(), node);
        return owned(context, one -> one.node().equals(node) && one.id().equals(label))
                .compose(found -> {
                    if (found.isEmpty()) {
                        throw new InvalidServiceException("Unknown service ID \"" + body.serviceId()
                                + "\" for the check: register the service first");
                    }
                    return changeChecks(Permit.of(context), found.get(0), body::checksAfter);
                });
    }

    private Future<Instance> changeChecks(
            Permit permit, ExternalServices.Entry entry, Function<ExternalService, List<CheckDefinition>> checks) {
        return external.change(
                entry.service(),
                entry.id(),
                earlier -> new ExternalService(
                        earlier.definition().withChecks(checks.apply(earlier)),
                        earlier.node(),
                        earlier.nodeAddress(),
                        permit.userOrAgent(),
                        earlier.nodeState()),
                permit.writer(entry.service()));
    }

    /** An id is unique on its node, so it leaves the service that has had it. That of another owner neither leaves nor blocks it. */
    private Future<Void> define(
            Permit permit, String service, String id, Function<@Nullable ExternalService, ExternalService> define) {
        return permit.require(List.of(service))
                .compose(owner -> external.havingId(id))
                .compose(found -> permit.select(found, ExternalServices.Entry::service))
                .compose(found -> {
                    List<String> replaced = found.stream()
                            .map(ExternalServices.Entry::service)
                            .filter(other -> !other.equals(service))
                            .toList();
                    Future<Void> all = external.register(service, id, define, permit.writer(service))
                            .mapEmpty();
                    for (String other : replaced) {
                        all = all.compose(
                                previous -> external.deregister(other, id, permit.userOrAgent(), permit.writer(other)));
                    }
                    return all;
                });
    }

    /** Removes a check, a service, or a node with its services. As in Consul, what does not exist is no error. */
    void deregister(RoutingContext context) {
        JsonBody body = body(context);
        String node = body.text("Node");
        String serviceId = body.text("ServiceID");
        String checkId = serviceId.isEmpty() ? body.text("CheckID") : "";
        body.ignore("Address", "CheckID");
        body.refuseUnread();
        String label = Labels.ofInstance(serviceId, node);
        Permit permit = Permit.of(context);
        Predicate<CheckDefinition> named = check -> check.id().equals(checkId);
        // Consul's API shows the id of an instance that our own API has registered as it is.
        Predicate<ExternalService> wanted = one -> one.node().equals(node)
                && (serviceId.isEmpty()
                        || one.id().equals(one.definition().attributes().id().isEmpty() ? serviceId : label))
                && (checkId.isEmpty() || one.definition().checks().stream().anyMatch(named));
        respond(context, owned(context, wanted).compose(found -> {
            Future<?> all = Future.succeededFuture();
            for (ExternalServices.Entry entry : found) {
                all = all.compose(previous -> checkId.isEmpty()
                        ? external.deregister(
                                entry.service(), entry.id(), permit.userOrAgent(), permit.writer(entry.service()))
                        : changeChecks(
                                        permit,
                                        entry,
                                        earlier -> earlier.definition().checks().stream()
                                                .filter(named.negate())
                                                .toList())
                                .<Void>mapEmpty());
            }
            return all.compose(previous -> serviceId.isEmpty()
                    ? deregisterOfNode(permit, node, checkId, found.isEmpty())
                    : Future.succeededFuture());
        }));
    }

    /**
     * Removes a node, or one of its checks.
     *
     * @param required whether the request has had no other effect, so that a missing permission is an error
     */
    private Future<Void> deregisterOfNode(Permit permit, String name, String checkId, boolean required) {
        UnaryOperator<Optional<ExternalNode>> change = stored -> stored.filter(node -> !checkId.isEmpty())
                .map(node -> new ExternalNode(
                        node.name(),
                        node.address(),
                        node.state()
                                .withChecks(node.state().checks().stream()
                                        .filter(check -> !check.id().equals(checkId))
                                        .toList())));
        return nodes.find(name)
                .compose(stored -> change.apply(stored.node()).equals(stored.node())
                        ? Future.succeededFuture(false)
                        : required ? permit.requireAll().map(true) : permit.ownsAll())
                .compose(needed -> needed
                        ? changeNode(permit, name, change)
                                .compose(changed -> nodes.copyToServices(name, permit::writer))
                        : Future.succeededFuture());
    }

    /** Removes an agent that has vanished, or that claims the name of another host. One that runs writes its record again. */
    void forceLeave(RoutingContext context) {
        String name = context.pathParam("name");
        Permit permit = Permit.of(context);
        permit.requireAll()
                .compose(owner -> listed.read())
                .compose(all -> {
                    Nodes.Host host = all.byName().get(name);
                    if (host == null) {
                        throw new RejectedException(404, "agent: No node found with name '" + name + "'");
                    }
                    return listed.obsoleteKeys(host);
                })
                .compose(keys -> Future.all(keys.stream()
                        .map(key -> permit.nodeWriter()
                                .write(
                                        List.of(),
                                        List.of(
                                                new KeyValue.Delete(key),
                                                new KeyValue.Delete(key + AgentRecord.ALIVE))))
                        .toList()))
                .onComplete(done -> context.response().end(), context::fail);
    }

    /** Returns the matching definitions of the caller, because any user can claim a node or an id. Fails if only others match. */
    private Future<List<ExternalServices.Entry>> owned(RoutingContext context, Predicate<ExternalService> wanted) {
        return external.matching(wanted)
                .compose(found -> Permit.of(context).requireAny(found, ExternalServices.Entry::service));
    }

    private static void respond(RoutingContext context, Future<?> change) {
        change.onComplete(
                done -> context.response()
                        .putHeader("Content-Type", "application/json")
                        .end("true"),
                context::fail);
    }
}
