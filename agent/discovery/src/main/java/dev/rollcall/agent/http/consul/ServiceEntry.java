package dev.rollcall.agent.http.consul;

import dev.rollcall.registry.model.Instance;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;

/**
 * An instance as Consul clients see it: a service on a node, with the name and id that it was registered with.
 *
 * @param index index of the last change of its service
 */
record ServiceEntry(Instance instance, Attributes attributes, Node node, long index) {
    /** Weight of the registry that corresponds to Consul's default weight of 1. */
    static final int WEIGHT_UNIT = 100;

    static ServiceEntry of(Instance instance, String datacenter, long index) {
        // Agents of earlier releases do not write their address.
        String agentAddress = instance.details().agentAddress();
        Attributes attributes = Attributes.parse(instance.details().consul());
        return new ServiceEntry(
                instance,
                attributes,
                new Node(
                        instance.agent().id(),
                        agentAddress.isEmpty() ? instance.address() : agentAddress,
                        datacenter,
                        index,
                        attributes.nodeMeta(),
                        instance.details().external()),
                index);
    }

    String name() {
        return attributes.text(Attributes.NAME, instance.service());
    }

    String id() {
        return attributes.text(Attributes.ID, instance.id());
    }

    List<Check> checks() {
        return Check.of(this);
    }

    /** Element of {@code /v1/health/service}. */
    JsonObject healthJson() {
        JsonArray checks = new JsonArray();
        checks().forEach(check -> checks.add(check.json()));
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
                .put("Connect", new JsonObject())
                .put("PeerName", "")
                .put("CreateIndex", index)
                .put("ModifyIndex", index);
        return withLocality(service, "Locality");
    }

    /** Element of {@code /v1/catalog/service}. */
    JsonObject catalogJson() {
        JsonObject service = new JsonObject()
                .put("ID", Node.id(node.name()))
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
                .put("ServiceSocketPath", "")
                .put("ServiceEnableTagOverride", attributes.flag(Attributes.ENABLE_TAG_OVERRIDE))
                .put("ServiceProxy", proxy())
                .put("ServiceConnect", new JsonObject())
                .put("CreateIndex", index)
                .put("ModifyIndex", index);
        return withLocality(service, "ServiceLocality");
    }

    private JsonObject withLocality(JsonObject service, String field) {
        String region = attributes.text(Attributes.REGION, "");
        return instance.zone().isEmpty() && region.isEmpty()
                ? service
                : service.put(field, new JsonObject().put("Region", region).put("Zone", instance.zone()));
    }

    private JsonObject taggedAddresses() {
        return attributes.object(Attributes.TAGGED_ADDRESSES, new JsonObject());
    }

    private JsonObject weights() {
        return attributes.object(
                Attributes.WEIGHTS,
                new JsonObject()
                        .put("Passing", Math.max(1, Math.round(instance.weight() / (float) WEIGHT_UNIT)))
                        .put("Warning", 1));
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
