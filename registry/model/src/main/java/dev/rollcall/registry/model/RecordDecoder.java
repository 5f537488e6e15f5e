package dev.rollcall.registry.model;

import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads and validates the fields of an instance record. A missing field has its default; a text that is null is empty. All methods throw
 * {@link InvalidServiceException} with the name of the field.
 */
final class RecordDecoder extends JsonReader {
    RecordDecoder(JsonObject json) {
        super(json);
    }

    /** Programs that write records themselves give numbers, booleans and null for texts. */
    @Override
    protected <T> T as(String name, Class<T> type, String expected, @Nullable Object value) {
        boolean scalar = value instanceof Number || value instanceof Boolean || (value == null && !name.equals("tags"));
        return super.as(name, type, expected, type == String.class && scalar ? Objects.toString(value, "") : value);
    }

    /** Stored form: only a text may be null. All agents of a cluster have to accept the same records. */
    @Override
    public <T> T get(String name, Class<T> type, String expected, T defaultValue) {
        return isNull(name) ? as(name, type, expected, null) : super.get(name, type, expected, defaultValue);
    }

    @Override
    public RecordDecoder child(String name) {
        return new RecordDecoder(object(name));
    }

    static ServiceInstance decode(JsonObject json) {
        return new RecordDecoder(json).instance(AttributesJson.read(json));
    }

    private ServiceInstance instance(ServiceAttributes read) {
        JsonReader agent = child("agent");
        ServiceAttributes attributes =
                has("consul") ? AttributesJson.withConsul(read, consul()).ofService(text("service")) : read;
        ServiceInstance instance = ServiceInstance.builder(
                        text("service"), text("id"), new AgentIdentity(agent.text("id"), agent.longNumber("epoch")))
                .address(text("address"), number("port"))
                .status(status())
                .zone(text("zone"))
                .tags(texts("tags"))
                .meta(textMap("meta"))
                .weight(limited("weight", ServiceDefinition.DEFAULT_WEIGHT, ServiceLimits.MAX_WEIGHT))
                .ttlSeconds(limited("ttl", ServiceDefinition.DEFAULT_TTL_SECONDS, Integer.MAX_VALUE))
                .details(details(attributes, agent.text("address")))
                .build();
        ServiceLimits.require(instance.zone(), instance.weight(), instance.tags(), instance.meta(), attributes);
        ServiceLimits.require(instance.details());
        return instance;
    }

    private InstanceDetails details(ServiceAttributes attributes, String agentAddress) {
        JsonReader users = addedObject("users");
        InstanceOrigin origin = Boolean.TRUE.equals(read("external"))
                ? InstanceOrigin.EXTERNAL
                : Boolean.TRUE.equals(read("imported")) ? InstanceOrigin.IMPORTED : InstanceOrigin.AGENT;
        String reason = text("reason");
        List<CheckSummary> checks = objects("checks", check -> new RecordDecoder(check).check());
        InstanceUsers by = InstanceUsers.of(users.text("registration"), users.text("drain"));
        InstanceOverride override = addedObject("override").override();
        boolean portOpen = Boolean.TRUE.equals(read("portOpen")) && status() == Status.CRITICAL;
        Liveness liveness =
                new Liveness(PortProtocol.decode(read("speaks")), portOpen, Boolean.TRUE.equals(read("handover")));
        return new InstanceDetails(
                reason,
                checks,
                attributes,
                agentAddress,
                by,
                override,
                origin,
                nodeText(),
                liveness.equals(Liveness.NONE) ? Liveness.NONE : liveness);
    }

    private CheckSummary check() {
        return new CheckSummary(text("id"), text("name"), text("type"), status(), text("output"));
    }

    private Status status() {
        return Status.parse(text("status"));
    }

    /** Programs that write records themselves may have given this field another meaning. */
    private String nodeText() {
        try {
            return has("node") ? child("node").node().encode() : "";
        } catch (InvalidServiceException foreign) {
            return "";
        }
    }

    NodeState node() {
        Function<JsonObject, NodeState.Check> check = json -> new RecordDecoder(json).nodeCheck();
        return new NodeState(text("id"), textMap("meta"), textMap("taggedAddresses"), objects("checks", check));
    }

    private NodeState.Check nodeCheck() {
        return new NodeState.Check(text("id"), text("name"), text("type"), status(), text("notes"), text("output"));
    }

    InstanceOverride override() {
        if (object("parts").isEmpty()) {
            return InstanceOverride.NONE;
        }
        RecordDecoder origins = child("parts");
        Map<InstanceOverride.Part, InstanceOverride.Origin> parts = new HashMap<>();
        for (InstanceOverride.Part part : InstanceOverride.Part.values()) {
            if (origins.has(part.text())) {
                parts.put(part, origins.child(part.text()).origin());
            }
        }
        return new InstanceOverride(parts, number("weight"), texts("tags"));
    }

    private InstanceOverride.Origin origin() {
        return new InstanceOverride.Origin(
                text("reason"), text("user"), text("agent"), time("since"), has("until") ? time("until") : null);
    }

    /** Clients of Consul receive tagged addresses as they are, and reject a whole list for one of the wrong type. */
    private JsonObject consul() {
        for (Map.Entry<String, Object> tagged : child("consul").object("taggedAddresses")) {
            JsonObject address = as("a tagged address", JsonObject.class, "an object", tagged.getValue());
            super.as("Address", String.class, "a string", address.getValue("Address", ""));
            new RecordDecoder(address).number("Port");
        }
        return object("consul");
    }

    /** Stored form: a program may have given a field another meaning before Rollcall defined it, so any other type counts as absent. */
    private RecordDecoder addedObject(String field) {
        return new RecordDecoder(read(field) instanceof JsonObject object ? object : new JsonObject());
    }

    /** Returns the whole part of a number, raised to 0 or reduced to {@code max}. */
    private int limited(String field, int defaultValue, int max) {
        return (int) Math.max(
                0, Math.min(get(field, Number.class, "a number", defaultValue).doubleValue(), max));
    }
}
