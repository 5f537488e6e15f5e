package dev.rollcall.agent.http.consul;

import dev.rollcall.agent.access.Permit;
import dev.rollcall.agent.http.consul.common.JsonBody;
import dev.rollcall.registry.dns.DerivedLabel;
import dev.rollcall.registry.local.ExternalService;
import dev.rollcall.registry.local.ExternalServices;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** {@code /v1/catalog/register} and {@code /v1/catalog/deregister}: Consul's routes for services without an agent. */
final class ExternalRoutes {
    private static final int MAX_NODE_META = 64;

    private final ExternalServices external;
    private final String datacenter;

    ExternalRoutes(ExternalServices external, String datacenter) {
        this.external = external;
        this.datacenter = datacenter;
    }

    void register(RoutingContext context) {
        JsonBody body = body(context);
        String node = body.text("Node");
        String address = body.text("Address");
        boolean keepNode = body.flag("SkipNodeUpdate");
        if (address.isEmpty() && !keepNode) {
            throw new InvalidServiceException("Must provide address if SkipNodeUpdate is not set");
        }
        JsonObject nodeMeta = new JsonObject();
        body.textMap("NodeMeta").forEach(nodeMeta::put);
        if (nodeMeta.size() > MAX_NODE_META) {
            throw new InvalidServiceException(
                    "Node metadata cannot contain more than " + MAX_NODE_META + " key/value pairs");
        }
        List<JsonBody> checks = new ArrayList<>(body.objects("Checks"));
        JsonBody single = new JsonBody(body.object("Check"));
        if (single.isSet()) {
            checks.add(0, single);
        }
        JsonBody service = new JsonBody(body.object("Service"));
        // A node's id and its tagged addresses derive from its name and address.
        body.ignore("ID", "TaggedAddresses");
        body.refuseUnread();
        if (service.isSet()) {
            ServiceDefinition given = ServiceBody.parse(service, node);
            String id = Attributes.parse(given.consul()).text(Attributes.ID, "");
            List<CheckDefinition> added = new ArrayList<>(given.checks());
            checks.forEach(check -> added.add(check(check, id)));
            Permit permit = Permit.of(context);
            Future<Optional<ExternalService>> sibling =
                    keepNode ? external.anyOfNode(node) : Future.succeededFuture(Optional.empty());
            respond(
                    context,
                    sibling.compose(known -> define(permit, given.name(), String.valueOf(given.id()), earlier -> {
                        ExternalService kept = keepNode && earlier != null ? earlier : known.orElse(null);
                        String host = kept == null ? address : kept.nodeAddress();
                        JsonObject attributes = new JsonObject(given.consul());
                        JsonObject meta = kept == null
                                ? nodeMeta
                                : Attributes.parse(kept.definition().consul()).nodeMeta();
                        if (!meta.isEmpty()) {
                            attributes.put(Attributes.NODE_META, meta);
                        }
                        ServiceDefinition definition =
                                given.withConsul(attributes.encode()).withChecks(merged(earlier, added));
                        return new ExternalService(
                                given.address() == null && !host.isEmpty() ? definition.withAddress(host) : definition,
                                node,
                                host,
                                permit.userOrAgent());
                    })));
        } else {
            updateChecks(context, node, checks);
        }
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

    /** As in Consul, a registration keeps the checks that it does not name. */
    private static List<CheckDefinition> merged(@Nullable ExternalService earlier, List<CheckDefinition> added) {
        Map<String, CheckDefinition> checks = new LinkedHashMap<>();
        if (earlier != null) {
            earlier.definition().checks().forEach(check -> checks.put(check.id(), check));
        }
        added.forEach(check -> checks.put(check.id(), check));
        return List.copyOf(checks.values());
    }

    /** A check with a definition is run; one without has the status that the client sets. */
    private static CheckDefinition check(JsonBody body, String serviceId) {
        if (!List.of("", serviceId).contains(body.text("ServiceID"))) {
            throw new InvalidServiceException(
                    "the checks of one request have to belong to one service: send a request for each");
        }
        String id = body.text("CheckID").isEmpty() ? body.text("Name") : body.text("CheckID");
        if (id.isEmpty()) {
            throw new InvalidServiceException("Missing CheckID or Name of a check");
        }
        JsonObject fields = new JsonObject();
        body.object("Definition").forEach(field -> {
            // Consul's Go client sends each duration under two names.
            if (!field.getKey().endsWith("Duration")) {
                fields.put(field.getKey(), field.getValue());
            }
        });
        boolean probed = new JsonBody(fields).isSet();
        String notes = !probed && !body.text("Output").isEmpty() ? body.text("Output") : body.text("Notes");
        fields.put("Name", body.text("Name")).put("Notes", notes).put("Status", body.text("Status"));
        body.refuseScopes();
        // Fields of a check that the client has read.
        body.ignore(
                "Node",
                "Notes",
                "Output",
                "ServiceName",
                "ServiceTags",
                "Type",
                "Interval",
                "Timeout",
                "CreateIndex",
                "ModifyIndex");
        body.refuseUnread();
        return probed
                ? CheckBody.parse(new JsonBody(fields), id, id)
                : CheckBody.parse(new JsonBody(fields.put("TTL", "1h")), id, id).toBuilder()
                        .action(ExternalService.FIXED_STATUS)
                        .build();
    }

    private void updateChecks(RoutingContext context, String node, List<JsonBody> checks) {
        String serviceId = checks.isEmpty() ? "" : checks.get(0).text("ServiceID");
        if (serviceId.isEmpty()) {
            throw new InvalidServiceException(
                    "a node without a service is not supported: add Service, or ServiceID to the check");
        }
        List<CheckDefinition> added =
                checks.stream().map(check -> check(check, serviceId)).toList();
        String label = DerivedLabel.ofInstance(serviceId, node);
        Permit permit = Permit.of(context);
        respond(
                context,
                owned(context, one -> one.node().equals(node) && one.id().equals(label))
                        .compose(found -> {
                            if (found.isEmpty()) {
                                throw new InvalidServiceException("Unknown service ID \"" + serviceId
                                        + "\" for the check: register the service first");
                            }
                            return changeChecks(permit, found.get(0), earlier -> merged(earlier, added));
                        }));
    }

    private Future<Instance> changeChecks(
            Permit permit, ExternalServices.Entry entry, Function<ExternalService, List<CheckDefinition>> checks) {
        return external.register(
                entry.service(),
                entry.id(),
                earlier -> {
                    if (earlier == null) {
                        throw new InvalidServiceException("the service has just been deregistered");
                    }
                    return new ExternalService(
                            earlier.definition().withChecks(checks.apply(earlier)),
                            earlier.node(),
                            earlier.nodeAddress(),
                            permit.userOrAgent());
                },
                permit.writer(entry.service()));
    }

    /** An id is unique on its node, so it leaves the service that has had it. */
    private Future<Void> define(
            Permit permit, String service, String id, Function<@Nullable ExternalService, ExternalService> define) {
        return permit.require(List.of(service))
                .compose(owner -> external.withId(id))
                .compose(found -> {
                    List<String> replaced = found.stream()
                            .map(ExternalServices.Entry::service)
                            .filter(other -> !other.equals(service))
                            .toList();
                    Future<Void> all = permit.require(replaced)
                            .compose(owner -> external.register(service, id, define, permit.writer(service)))
                            .mapEmpty();
                    for (String other : replaced) {
                        all = all.compose(
                                previous -> external.deregister(other, id, permit.userOrAgent(), permit.writer(other)));
                    }
                    return all;
                });
    }

    /** Removes a check, a service, or all services of a node. As in Consul, what does not exist is no error. */
    void deregister(RoutingContext context) {
        JsonBody body = body(context);
        String node = body.text("Node");
        String serviceId = body.text("ServiceID");
        String checkId = serviceId.isEmpty() ? body.text("CheckID") : "";
        body.ignore("Address", "CheckID");
        body.refuseUnread();
        String label = DerivedLabel.ofInstance(serviceId, node);
        Permit permit = Permit.of(context);
        Predicate<CheckDefinition> named = check -> check.id().equals(checkId);
        // Consul's API shows the id of an instance that our own API has registered as it is.
        Predicate<ExternalService> wanted = one -> one.node().equals(node)
                && (serviceId.isEmpty()
                        || one.id().equals(one.definition().consul().isEmpty() ? serviceId : label))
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
            return all.mapEmpty();
        }));
    }

    /** Returns the definitions that match. Fails unless the caller may write all of them. */
    private Future<List<ExternalServices.Entry>> owned(RoutingContext context, Predicate<ExternalService> wanted) {
        return external.list(wanted)
                .compose(found -> Permit.of(context)
                        .require(found.stream()
                                .map(ExternalServices.Entry::service)
                                .toList())
                        .map(found));
    }

    private static void respond(RoutingContext context, Future<?> change) {
        change.onComplete(
                done -> context.response()
                        .putHeader("Content-Type", "application/json")
                        .end("true"),
                context::fail);
    }
}
