package dev.rollcall.registry.model;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads and validates the fields of an instance record. A missing field has its default; a text that is null is empty. All methods throw
 * {@link InvalidServiceException} with the name of the field.
 */
final class RecordDecoder {
    private RecordDecoder() {}

    static Instance decode(JsonObject json) {
        JsonObject agent = object(json, "agent");
        List<String> tags = tags(json);
        Map<String, String> meta = pairs(json, "meta");
        Instance instance = Instance.builder(
                        text(json, "service"),
                        text(json, "id"),
                        new AgentIdentity(text(agent, "id"), number(agent, "epoch", 0, Long.MIN_VALUE, Long.MAX_VALUE)))
                .address(text(json, "address"), count(json, "port", 0))
                .status(Status.parse(text(json, "status")))
                .zone(text(json, "zone"))
                .tags(tags)
                .meta(meta)
                .weight(limited(json, "weight", ServiceDefinition.DEFAULT_WEIGHT, ServiceLimits.MAX_WEIGHT))
                .ttlSeconds(limited(json, "ttl", ServiceDefinition.DEFAULT_TTL_SECONDS, Integer.MAX_VALUE))
                .details(details(json).withAgentAddress(text(agent, "address")))
                .build();
        ServiceLimits.require(
                instance.zone(),
                instance.weight(),
                tags,
                meta,
                instance.details().consul());
        ServiceLimits.require(instance.details());
        return instance;
    }

    private static InstanceDetails details(JsonObject json) {
        List<CheckSummary> checks = new ArrayList<>();
        for (Object element : array(json, "checks")) {
            JsonObject check = as(JsonObject.class, "a check", "an object", element);
            checks.add(new CheckSummary(
                    text(check, "id"),
                    text(check, "name"),
                    text(check, "type"),
                    Status.parse(text(check, "status")),
                    text(check, "output")));
        }
        String consul = json.getValue("consul") == null ? "" : consul(object(json, "consul"));
        JsonObject users = addedObject(json, "users");
        return new InstanceDetails(
                text(json, "reason"),
                checks,
                consul,
                "",
                InstanceUsers.of(text(users, "registration"), text(users, "drain")),
                override(addedObject(json, "override")),
                Boolean.TRUE.equals(json.getValue("external")),
                nodeText(json.getValue("node")));
    }

    /** Programs that write records themselves may have given this field another meaning. */
    private static String nodeText(@Nullable Object value) {
        try {
            return value instanceof JsonObject json ? node(json).encode() : "";
        } catch (InvalidServiceException foreign) {
            return "";
        }
    }

    static NodeState node(JsonObject json) {
        List<NodeState.Check> checks = new ArrayList<>();
        for (Object element : array(json, "checks")) {
            JsonObject check = as(JsonObject.class, "a check", "an object", element);
            checks.add(new NodeState.Check(
                    text(check, "id"),
                    text(check, "name"),
                    text(check, "type"),
                    Status.parse(text(check, "status")),
                    text(check, "notes"),
                    text(check, "output")));
        }
        return new NodeState(text(json, "id"), pairs(json, "meta"), pairs(json, "taggedAddresses"), checks);
    }

    private static Map<String, String> pairs(JsonObject json, String field) {
        Map<String, String> pairs = new LinkedHashMap<>();
        object(json, field)
                .forEach(pair -> pairs.put(
                        pair.getKey(), asText("a metadata value", Objects.requireNonNullElse(pair.getValue(), ""))));
        return pairs;
    }

    static InstanceOverride override(JsonObject json) {
        JsonObject origins = object(json, "parts");
        if (origins.isEmpty()) {
            return InstanceOverride.NONE;
        }
        Map<InstanceOverride.Part, InstanceOverride.Origin> parts = new HashMap<>();
        for (InstanceOverride.Part part : InstanceOverride.Part.values()) {
            if (origins.containsKey(part.text())) {
                JsonObject origin = object(origins, part.text());
                parts.put(
                        part,
                        new InstanceOverride.Origin(
                                text(origin, "reason"),
                                text(origin, "user"),
                                text(origin, "agent"),
                                time(origin, "since"),
                                origin.containsKey("until") ? time(origin, "until") : null));
            }
        }
        return new InstanceOverride(parts, count(json, "weight", 0), tags(json));
    }

    private static List<String> tags(JsonObject json) {
        List<String> tags = new ArrayList<>();
        array(json, "tags").forEach(tag -> tags.add(asText("a tag", tag)));
        return tags;
    }

    private static Instant time(JsonObject json, String field) {
        try {
            return Instant.parse(text(json, field));
        } catch (DateTimeParseException malformed) {
            throw new InvalidServiceException(field + " has to be a time");
        }
    }

    /** Clients of Consul receive these attributes as they are, and reject a whole list for one of the wrong type. */
    private static String consul(JsonObject attributes) {
        JsonObject weights = object(attributes, "weights");
        count(weights, "Passing", 1);
        count(weights, "Warning", 1);
        for (Map.Entry<String, Object> tagged : object(attributes, "taggedAddresses")) {
            JsonObject address = as(JsonObject.class, "a tagged address", "an object", tagged.getValue());
            as(String.class, "Address", "a text", address.getValue("Address", ""));
            number(address, "Port", 0, Integer.MIN_VALUE, Integer.MAX_VALUE);
        }
        return attributes.encode();
    }

    private static JsonObject object(JsonObject json, String field) {
        return as(JsonObject.class, field, "an object", json.getValue(field, new JsonObject()));
    }

    /** Reads a field that was unknown to a release, so that a program may have given it another meaning. */
    private static JsonObject addedObject(JsonObject json, String field) {
        return json.getValue(field) instanceof JsonObject object ? object : new JsonObject();
    }

    /** Returns the whole part of a number, raised to 0 or reduced to {@code max}. */
    private static int limited(JsonObject json, String field, int defaultValue, int max) {
        Number number = as(Number.class, field, "a number", json.getValue(field, defaultValue));
        return (int) Math.max(0, Math.min(number.doubleValue(), max));
    }

    private static JsonArray array(JsonObject json, String field) {
        return as(JsonArray.class, field, "a list", json.getValue(field, new JsonArray()));
    }

    private static String text(JsonObject json, String field) {
        return asText(field, Objects.requireNonNullElse(json.getValue(field), ""));
    }

    private static String asText(String what, @Nullable Object value) {
        return value instanceof Number || value instanceof Boolean
                ? value.toString()
                : as(String.class, what, "a text", value);
    }

    private static int count(JsonObject json, String field, int defaultValue) {
        return (int) number(json, field, defaultValue, 0, Integer.MAX_VALUE);
    }

    private static long number(JsonObject json, String field, long defaultValue, long min, long max) {
        Number number = as(Number.class, field, "a number", json.getValue(field, defaultValue));
        long whole = number.longValue();
        if (number.doubleValue() != (double) whole || whole < min || whole > max) {
            throw new InvalidServiceException(field + " " + number + " is out of range");
        }
        return whole;
    }

    private static <T> T as(Class<T> type, String what, String expected, @Nullable Object value) {
        if (value == null || !type.isInstance(value)) {
            throw new InvalidServiceException(what + " has to be " + expected);
        }
        return type.cast(value);
    }
}
