package dev.rollcall.agent.http.consul;

import dev.rollcall.registry.agents.Nodes;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.StatusWeights;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Objects;

/**
 * An instance as Consul clients see it: a service on a node, with the name and id that it was registered with.
 *
 * @param index index of the last change of its service
 */
record ServiceEntry(Instance instance, Attributes attributes, Node node, long index) {

    private static final Attributes SERVER = new Attributes(new JsonObject());

    static ServiceEntry of(Instance instance, String datacenter, long index) {
        return new ServiceEntry(
                instance, Attributes.of(instance.details().attributes()), Node.of(instance, datacenter, index), index);
    }

    /** Returns the entry of an agent that holds the store, in the service {@code consul}. */
    static ServiceEntry ofServer(Nodes.Server server, Node node) {
        Instance member = server.instance();
        InstanceDetails details = member.details().withAttributes(ServiceAttributes.NONE.withNames("", Nodes.SERVICE));
        return new ServiceEntry(member.withDetails(details), SERVER, node, node.index());
    }

    String name() {
        return instance.registeredName();
    }

    String id() {
        return instance.registeredId();
    }

    /** Returns the checks of the service. */
    @SuppressWarnings("ReferenceEquality") // a record can have equal attributes
    List<Check> checks() {
        return attributes == SERVER ? List.of() : Check.of(this);
    }

    /** Returns the checks of the node and of the service. */
    List<Check> allChecks() {
        List<Check> all = node.checks();
        all.addAll(checks());
        return all;
    }

    /** Element of {@code /v1/health/service}. */
    JsonObject healthJson() {
        return healthJson(allChecks());
    }

    /**
     * Like {@link #healthJson()}, without the check of a living agent. A filter matches if any check does, so with that one, {@code
     * Checks.Status != critical} would select all instances.
     */
    JsonObject healthJsonForFilter() {
        List<Check> all = allChecks();
        return healthJson(all.size() > 1 && node.agent() == Nodes.Agent.ALIVE ? all.subList(1, all.size()) : all);
    }

    private JsonObject healthJson(List<Check> shown) {
        JsonArray checks = new JsonArray();
        shown.forEach(check -> checks.add(check.json()));
        return new JsonObject()
                .put("Node", node.json())
                .put("Service", serviceJson())
                .put("Checks", checks);
    }

    /** The service alone. */
    JsonObject serviceJson() {
        JsonObject service = new JsonObject()
                .put("ID", id())
                .put("Service", name())
                .put("Tags", new JsonArray(instance.tags()))
                .put("Address", instance.address())
                .put("TaggedAddresses", taggedAddresses())
                .put("Meta", meta())
                .put("Port", instance.port())
                .put("Weights", weights())
                .put("EnableTagOverride", attributes.flag(Attributes.ENABLE_TAG_OVERRIDE))
                .put("Proxy", proxy())
                .put("Connect", connect())
                .put("PeerName", "")
                .put("CreateIndex", index)
                .put("ModifyIndex", index);
        String socketPath = attributes.text(Attributes.SOCKET_PATH, "");
        return withOptional(socketPath.isEmpty() ? service : service.put("SocketPath", socketPath), "");
    }

    /** Element of {@code /v1/catalog/service}. */
    JsonObject catalogJson() {
        JsonObject service = new JsonObject()
                .put("ID", node.id())
                .put("Node", node.name())
                .put("Address", node.address())
                .put("Datacenter", node.datacenter())
                .put("TaggedAddresses", node.taggedAddresses())
                .put("NodeMeta", node.meta())
                .put("ServiceKind", "")
                .put("ServiceID", id())
                .put("ServiceName", name())
                .put("ServiceTags", new JsonArray(instance.tags()))
                .put("ServiceAddress", instance.address())
                .put("ServiceTaggedAddresses", taggedAddresses())
                .put("ServiceWeights", weights())
                .put("ServiceMeta", meta())
                .put("ServicePort", instance.port())
                .put("ServiceSocketPath", attributes.text(Attributes.SOCKET_PATH, ""))
                .put("ServiceEnableTagOverride", attributes.flag(Attributes.ENABLE_TAG_OVERRIDE))
                .put("ServiceProxy", proxy())
                .put("ServiceConnect", connect())
                .put("CreateIndex", index)
                .put("ModifyIndex", index);
        return withOptional(service, "Service");
    }

    private JsonObject connect() {
        return attributes.flag(Attributes.CONNECT_NATIVE) ? JsonObject.of("Native", true) : new JsonObject();
    }

    private JsonObject withOptional(JsonObject service, String prefix) {
        JsonArray ports = attributes.ports();
        if (!ports.isEmpty()) {
            service.put(prefix + "Ports", ports);
        }
        String region = attributes.text(Attributes.REGION, "");
        return instance.zone().isEmpty() && region.isEmpty()
                ? service
                : service.put(
                        prefix + "Locality",
                        new JsonObject().put("Region", region).put("Zone", instance.zone()));
    }

    /** Copies only the validated fields: Go clients read names in any case, and reject a whole list for one wrong type, even for 1.0. */
    private JsonObject taggedAddresses() {
        JsonObject stored = attributes.object(Attributes.TAGGED_ADDRESSES, new JsonObject());
        JsonObject addresses = new JsonObject();
        for (String tag : stored.fieldNames()) {
            JsonObject one = stored.getJsonObject(tag);
            addresses.put(
                    tag, JsonObject.of("Address", one.getString("Address", ""), "Port", one.getInteger("Port", 0)));
        }
        return addresses;
    }

    private JsonObject weights() {
        StatusWeights weights = Objects.requireNonNullElse(
                instance.details().attributes().weights(), StatusWeights.of(instance.weight()));
        return JsonObject.of("Passing", weights.passing(), "Warning", weights.warning());
    }

    private JsonObject meta() {
        JsonObject meta = new JsonObject();
        instance.meta().forEach(meta::put);
        return meta;
    }

    /** Settings of Consul's service mesh, which is not supported. */
    private static JsonObject proxy() {
        return new JsonObject()
                .put("Mode", "")
                .put("MeshGateway", new JsonObject())
                .put("Expose", new JsonObject());
    }
}
