package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.request.CommonParameters;
import dev.rollcall.agent.adapters.consul.http.request.ConsulResponse;
import dev.rollcall.agent.adapters.consul.http.request.JsonBody;
import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.discovery.registration.ExternalRegistrar;
import dev.rollcall.agent.discovery.registration.Registrar;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.agents.AgentRecord;
import dev.rollcall.registry.core.agents.NodeList;
import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.core.register.OverrideChange;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceOverride.Part;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import io.vertx.ext.web.RoutingContext;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The routes that change the catalog directly: nodes and services without an agent, and the removal of a vanished agent. */
record ExternalRoutes(ExternalRegistrar external, Registrar registrar, Lookup table, NodeList listed) {
    private static final String TAGS_REASON = "set with catalog/register";

    void register(RoutingContext context) {
        JsonBody fields = body(context);
        boolean dryRun = fields.flag("RollcallDryRun");
        CatalogBody body = CatalogBody.parse(fields);
        ServiceDefinition service = body.service();
        Permit permit = Permit.of(ApiRequest.of(context));
        if (service == null) {
            respond(context, external.register(permit, body, dryRun));
            return;
        }
        Future<Optional<ServiceInstance>> ofAgent = permit.require(List.of(service.name()))
                .compose(owner -> table.inspect(service.name())
                        .map(found -> found.view().instances())
                        .otherwise(List.of()))
                .map(all -> all.stream().filter(body::overridesTagsOf).findFirst());
        respond(context, ofAgent.compose(found -> {
            if (found.isEmpty()) {
                return external.register(permit, body, dryRun).mapEmpty();
            }
            InstanceOverride.Origin origin = registrar.origin(permit, Part.TAGS, TAGS_REASON, Instant.now(), null);
            InstanceOverride tags = new InstanceOverride(Map.of(Part.TAGS, origin), 0, service.tags());
            return dryRun ? Future.succeededFuture() : setTags(registrar, permit, found.get(), tags);
        }));
    }

    /** Ends the tags that the catalog has set for an instance. Those of an operator stay. */
    static Future<ServiceInstance> resetTags(Registrar registrar, Permit permit, ServiceInstance instance) {
        InstanceOverride.Origin origin = instance.details().override().parts().get(Part.TAGS);
        return origin != null && origin.reason().equals(TAGS_REASON)
                ? setTags(registrar, permit, instance, InstanceOverride.NONE)
                : Future.succeededFuture(instance);
    }

    private static Future<ServiceInstance> setTags(
            Registrar registrar, Permit permit, ServiceInstance one, InstanceOverride tags) {
        OverrideChange change = new OverrideChange(tags, Set.of(Part.TAGS), "", permit.userOrAgent());
        return registrar.override(permit, one.service(), one.id(), change, false);
    }

    private JsonBody body(RoutingContext context) {
        CommonParameters.requireDatacenter(context, table.directory());
        JsonBody body = JsonBody.of(context);
        if (body.text("Node").isEmpty()) {
            throw new InvalidServiceException("Must provide node");
        }
        if (!body.text("Datacenter").isEmpty() && !table.directory().isOwn(body.text("Datacenter"))) {
            throw new InvalidServiceException(
                    "No path to datacenter: use " + table.directory().own() + ", or leave Datacenter out");
        }
        body.refuseScopes();
        body.ignore("WriteRequest");
        return body;
    }

    /** Removes a check, a service, or a node with its services. As in Consul, what does not exist is no error. */
    void deregister(RoutingContext context) {
        JsonBody body = body(context);
        String node = body.text("Node");
        String serviceId = body.text("ServiceID");
        String checkId = body.text("CheckID");
        body.ignore("Address");
        body.refuseUnread();

        Permit permit = Permit.of(ApiRequest.of(context));
        if (!serviceId.isEmpty()) {
            respond(context, external.deregisterService(permit, node, serviceId));
        } else if (!checkId.isEmpty()) {
            respond(context, external.deregisterCheck(permit, node, checkId));
        } else {
            respond(context, external.deregisterNode(permit, node));
        }
    }

    /** Removes an agent that has vanished, or that claims the name of another host. One that runs writes its record again. */
    void forceLeave(RoutingContext context) {
        CommonParameters.requireDatacenter(context, table.directory());
        String name = context.pathParam("name");
        Permit permit = Permit.of(ApiRequest.of(context));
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
                        .map(key -> List.<KeyValue.Op>of(new Delete(key), new Delete(key + AgentRecord.ALIVE)))
                        .map(deletions -> permit.nodeWriter().write(List.of(), deletions))
                        .toList()))
                .onComplete(done -> context.response().end(), context::fail);
    }

    private static void respond(RoutingContext context, Future<?> change) {
        ConsulResponse.result(context, change.map(true));
    }
}
