package dev.rollcall.registry.model;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the store keys and JSON values of instances. Endpoint keys use the layout that etcd's gRPC naming
 * resolvers read.
 */
public final class InstanceRecord {
    /** Key prefix of instance records, in any status. */
    public static final String INSTANCES = "rollcall/instances/";

    /** Key prefix of endpoints: the instances that may receive traffic. gRPC naming resolvers read it. */
    public static final String ENDPOINTS = "rollcall/endpoints/";

    private static final int MAX_CHARACTERS = 1 << 20;

    private InstanceRecord() {}

    /** Returns the key of an instance's record. */
    public static String instanceKey(String service, String id) {
        return INSTANCES + service + "/" + id;
    }

    /** Returns the key of an instance's endpoint. */
    public static String endpointKey(String service, String id) {
        return ENDPOINTS + service + "/" + id;
    }

    /** Encodes the complete record. */
    public static JsonObject encode(ServiceInstance instance) {
        InstanceDetails details = instance.details();
        AgentIdentity writer = instance.agent();
        JsonObject agent = JsonObject.of("id", writer.id(), "epoch", writer.epoch());
        AttributesJson.putText(agent, "address", details.agentAddress());
        JsonObject record = publicView(instance)
                .put("weight", instance.weight())
                .put("ttl", instance.ttlSeconds())
                .put("agent", agent);
        AttributesJson.putText(record, "reason", details.reason());
        if (!details.checks().isEmpty()) {
            JsonArray checks = new JsonArray();
            details.checks().forEach(check -> checks.add(encodeCheck(check)));
            record.put("checks", checks);
        }
        InstanceUsers users = details.users();
        if (!users.equals(InstanceUsers.NONE)) {
            record.put("users", JsonObject.of("registration", users.registration(), "drain", users.drain()));
        }
        if (!details.override().isEmpty()) {
            record.put("override", details.override().encode());
        }
        if (details.external()) {
            record.put("external", true);
        }
        Liveness liveness = details.liveness();
        if (liveness.speaks() != PortProtocol.NONE) {
            record.put("speaks", liveness.speaks().text());
        }
        if (liveness.portOpen()) {
            record.put("portOpen", true);
        }
        if (liveness.handedOver()) {
            record.put("handover", true);
        }
        if (details.imported()) {
            record.put("imported", true);
        }
        if (!details.node().isEmpty()) {
            record.put("node", new JsonObject(details.node()));
        }
        JsonObject consul = AttributesJson.consul(details.attributes());
        return AttributesJson.store(details.attributes(), consul.isEmpty() ? record : record.put("consul", consul));
    }

    /** Tells {@link Liveness#handedOver} without decoding a record. No text in the record matches, because its quotes are escaped. */
    public static boolean isHandedOver(String record) {
        return record.contains("\"handover\":true");
    }

    private static JsonObject encodeCheck(CheckSummary check) {
        String status = check.status().text();
        JsonObject json = JsonObject.of("id", check.id(), "name", check.name(), "type", check.type(), "status", status);
        return check.output().isEmpty() ? json : json.put("output", check.output());
    }

    /** Encodes the record without agent and TTL and with its current weight, as lookup responses contain it. */
    public static JsonObject publicView(ServiceInstance instance) {
        JsonObject view = new JsonObject()
                .put("service", instance.service())
                .put("id", instance.id())
                .put("address", instance.address())
                .put("port", instance.port())
                .put("status", instance.status().text())
                .put("zone", instance.zone())
                .put("tags", new JsonArray(instance.tags()))
                .put("meta", json(instance.meta()))
                .put("weight", instance.effectiveWeight());
        return AttributesJson.show(instance.details().attributes(), view);
    }

    /** Encodes the value of the endpoint key. */
    public static JsonObject encodeEndpoint(ServiceInstance instance) {
        JsonObject metadata = new JsonObject()
                .put("id", instance.id())
                .put("zone", instance.zone())
                .put("weight", instance.effectiveWeight())
                .put("tags", new JsonArray(instance.tags()))
                .put("meta", json(instance.meta()));
        return JsonObject.of("Op", 0, "Addr", instance.hostPort(), "Metadata", metadata);
    }

    /** Like {@link #decode}, but returns null for an invalid record. The endpoint table logs those. */
    public static @Nullable ServiceInstance decodeOrNull(String key, String value) {
        try {
            return decode(key, value);
        } catch (InvalidServiceException invalid) {
            return null;
        }
    }

    /**
     * Decodes a record. Any client can write to the store, so every field is validated. Unknown fields are ignored,
     * because a later version may add them.
     *
     * @throws InvalidServiceException if the value is not an instance record, exceeds the limits of a registration, or its
     *     service and id do not match the key
     */
    public static ServiceInstance decode(String key, String value) {
        if (value.length() > MAX_CHARACTERS) {
            throw new InvalidServiceException(
                    "record " + key + " is larger than " + MAX_CHARACTERS + " bytes, which no registration can be");
        }
        ServiceInstance instance;
        try {
            instance = RecordDecoder.decode(JsonInput.object("it", value));
        } catch (InvalidServiceException invalid) {
            throw new InvalidServiceException(
                    "record " + key + " is not a valid instance record: " + invalid.getMessage());
        }
        if (!key.equals(instanceKey(instance.service(), instance.id()))) {
            throw new InvalidServiceException("record " + key + " does not match its key: it contains "
                    + instance.service() + "/" + instance.id());
        }
        return instance;
    }

    static JsonObject json(Map<String, ?> pairs) {
        return new JsonObject(new LinkedHashMap<>(pairs));
    }
}
