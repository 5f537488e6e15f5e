package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.StatusWeights;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Function;

/**
 * An instance as Consul clients see it: a service on a node, with the name and id that it was registered with.
 *
 * @param index index of the last change of its service
 * @param definitions see {@link CheckDefinitions#read}
 * @param withheld whether it is healthy, but a split or a failed probe gives it no traffic
 */
record ServiceEntry(
        ServiceInstance instance,
        Attributes attributes,
        Node node,
        long index,
        Map<String, String> definitions,
        boolean withheld) {

    private static final Attributes SERVER = new Attributes(new JsonObject());

    static ServiceEntry of(ServiceInstance instance, String datacenter, long index) {
        Attributes attributes = Attributes.of(instance.details().attributes());
        return new ServiceEntry(instance, attributes, Node.of(instance, datacenter, index), index, Map.of(), false);
    }

    /**
     * Returns the converter of the instances of a list. Clients tell entries apart by node and id, so a node whose name is also that
     * of an earlier site gets its own site appended.
     */
    static Function<ServiceInstance, ServiceEntry> in(ServiceView list, String datacenter, long index) {
        Map<String, String> siteOfNode = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        if (list.instances().stream().anyMatch(one -> !one.site().isEmpty())) {
            list.instances()
                    .forEach(one -> siteOfNode.merge(one.node(), one.site(), BinaryOperator.minBy(String::compareTo)));
        }
        return instance -> {
            ServiceEntry entry = of(instance, datacenter, index);
            return instance.site().equals(siteOfNode.getOrDefault(instance.node(), ""))
                    ? entry
                    : new ServiceEntry(instance, entry.attributes, entry.node.withSiteInName(), index, Map.of(), false);
        };
    }

    /** Returns the entry of an agent that holds the store, in the service {@code consul}. */
    static ServiceEntry ofServer(Nodes.Server server, Node node) {
        ServiceInstance member = server.instance();
        ServiceAttributes named = ServiceAttributes.NONE.withNames("", Nodes.SERVICE);
        InstanceDetails details = member.details().withAttributes(named.withAddressInherited(true));
        return new ServiceEntry(member.withDetails(details), SERVER, node, node.index(), Map.of(), false);
    }

    ServiceEntry with(Map<String, String> read) {
        return new ServiceEntry(instance, attributes, node, index, read, withheld);
    }

    /** Returns this entry with the weight that a split gives it in any status; 0 for no traffic. */
    ServiceEntry withShare(int weight) {
        InstanceDetails details = instance.details();
        ServiceAttributes weighted = details.attributes().withWeights(new StatusWeights(weight, weight));
        ServiceInstance shown = instance.withDetails(details.withAttributes(weighted));
        return new ServiceEntry(shown, attributes, node, index, definitions, weight == 0);
    }

    /** Whether the instance may get traffic although its checks are critical. */
    boolean isKept() {
        return instance.evidence().kept();
    }

    JsonObject definitionOf(String check) {
        String json = definitions.get(CheckDefinitions.key(instance.service(), instance.id(), check));
        return json == null ? new JsonObject() : new JsonObject(json);
    }

    JsonArray tags() {
        return new JsonArray(attributes.tags(instance));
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
        if (withheld) {
            all.add(Check.ofWithheld(this));
        }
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
        boolean passing =
                node.agent() == Nodes.Agent.ALIVE && all.get(0).status().equals(Check.PASSING);
        return healthJson(all.size() > 1 && passing ? all.subList(1, all.size()) : all);
    }

    private JsonObject healthJson(List<Check> shown) {
        JsonArray checks = new JsonArray();
        shown.forEach(check -> checks.add(check.json()));
        return JsonObject.of("Node", node.json(), "Service", serviceJson(), "Checks", checks);
    }

    /** The service alone. */
    JsonObject serviceJson() {
        boolean isNative = attributes.flag(Attributes.CONNECT_NATIVE);
        JsonObject service = new JsonObject()
                .put("ID", id())
                .put("Service", name())
                .put("Tags", tags())
                .put("Address", instance.address())
                .put("TaggedAddresses", taggedAddresses())
                .put("Meta", new JsonObject(new LinkedHashMap<>(instance.meta())))
                .put("Port", instance.port())
                .put("Weights", weights())
                .put("EnableTagOverride", attributes.flag(Attributes.ENABLE_TAG_OVERRIDE))
                .put("Proxy", proxy())
                .put("Connect", isNative ? JsonObject.of("Native", true) : new JsonObject())
                .put("PeerName", "")
                .put("CreateIndex", index)
                .put("ModifyIndex", index);
        String socketPath = attributes.text(Attributes.SOCKET_PATH);
        if (!socketPath.isEmpty()) {
            service.put("SocketPath", socketPath);
        }
        JsonArray ports = attributes.ports(instance);
        if (!ports.isEmpty()) {
            service.put("Ports", ports);
        }
        String region = attributes.text(Attributes.REGION);
        boolean located = !instance.zone().isEmpty() || !region.isEmpty();
        return located ? service.put("Locality", JsonObject.of("Region", region, "Zone", instance.zone())) : service;
    }

    /** Element of {@code /v1/catalog/service}: the fields of the node, and those of the service with a prefix. */
    JsonObject catalogJson() {
        JsonObject json = node.json();
        JsonObject service = serviceJson().put("Name", name());
        List.of("Service", "PeerName", "CreateIndex", "ModifyIndex").forEach(service::remove);
        json.put("NodeMeta", json.remove("Meta")).put("ServiceKind", "").put("ServiceSocketPath", "");
        service.forEach(field -> json.put("Service" + field.getKey(), field.getValue()));
        return json;
    }

    /** Copies only the validated fields: Go clients read names in any case, and reject a whole list for one wrong type, even for 1.0. */
    private JsonObject taggedAddresses() {
        JsonObject stored = attributes.object(Attributes.TAGGED_ADDRESSES);
        JsonObject addresses = new JsonObject();
        String family = Node.family(instance.address());
        InstanceDetails details = instance.details();
        if (!family.isEmpty() && !details.external() && !details.attributes().addressInherited()) {
            JsonObject own = JsonObject.of("Address", instance.address(), "Port", instance.port());
            addresses.put("lan" + family, own).put("wan" + family, own);
        }
        if (!details.attributes().wanAddress().isEmpty()) {
            ServiceInstance remote = SiteCopy.atWanAddress(instance);
            addresses.put("wan", JsonObject.of("Address", remote.address(), "Port", remote.port()));
        }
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

    /** Settings of Consul's service mesh, which is not supported. */
    private static JsonObject proxy() {
        return JsonObject.of("Mode", "", "MeshGateway", new JsonObject(), "Expose", new JsonObject());
    }
}
