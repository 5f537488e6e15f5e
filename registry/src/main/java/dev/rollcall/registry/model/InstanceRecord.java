package dev.rollcall.registry.model;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Encodes and decodes the store keys and JSON values of instances. Endpoint keys use the layout that etcd's gRPC naming
 * resolvers read.
 */
public final class InstanceRecord {
    /** Key prefix of instance records, in any status. */
    public static final String INSTANCES = "rollcall/instances/";

    /** Key prefix of endpoints: the instances that may receive traffic. gRPC naming resolvers read it. */
    public static final String ENDPOINTS = "rollcall/endpoints/";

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
    public static JsonObject encode(Instance instance) {
        JsonObject record = publicView(instance)
                .put("ttl", instance.ttlSeconds())
                .put(
                        "agent",
                        new JsonObject()
                                .put("id", instance.agent().id())
                                .put("epoch", instance.agent().epoch()));
        InstanceDetails details = instance.details();
        if (!details.reason().isEmpty()) {
            record.put("reason", details.reason());
        }
        if (!details.checks().isEmpty()) {
            record.put(
                    "checks",
                    new JsonArray(details.checks().stream()
                            .map(InstanceRecord::encodeCheck)
                            .toList()));
        }
        if (!details.consul().isEmpty()) {
            record.put("consul", new JsonObject(details.consul()));
        }
        return record;
    }

    private static JsonObject encodeCheck(CheckSummary check) {
        return new JsonObject()
                .put("id", check.id())
                .put("name", check.name())
                .put("type", check.type())
                .put("status", check.status().text());
    }

    private static InstanceDetails decodeDetails(JsonObject json) {
        JsonObject consul = json.getJsonObject("consul");
        JsonArray array = json.getJsonArray("checks", new JsonArray());
        List<CheckSummary> checks = new ArrayList<>(array.size());
        for (int i = 0; i < array.size(); i++) {
            JsonObject check = array.getJsonObject(i);
            checks.add(new CheckSummary(
                    check.getString("id", ""),
                    check.getString("name", ""),
                    check.getString("type", ""),
                    Status.parse(check.getString("status", ""))));
        }
        return new InstanceDetails(json.getString("reason", ""), checks, consul == null ? "" : consul.encode());
    }

    /** Encodes the record without agent and TTL, as lookup responses contain it. */
    public static JsonObject publicView(Instance instance) {
        return new JsonObject()
                .put("service", instance.service())
                .put("id", instance.id())
                .put("address", instance.address())
                .put("port", instance.port())
                .put("status", instance.status().text())
                .put("zone", instance.zone())
                .put("tags", new JsonArray(instance.tags()))
                .put("meta", json(instance.meta()))
                .put("weight", instance.weight());
    }

    /** Encodes the value of the endpoint key. */
    public static JsonObject encodeEndpoint(Instance instance) {
        return new JsonObject()
                .put("Op", 0)
                .put("Addr", instance.hostPort())
                .put(
                        "Metadata",
                        new JsonObject()
                                .put("id", instance.id())
                                .put("zone", instance.zone())
                                .put("weight", instance.weight())
                                .put("tags", new JsonArray(instance.tags()))
                                .put("meta", json(instance.meta())));
    }

    /**
     * Decodes a record. Any client can write to the store, so every field is validated. Unknown fields are ignored,
     * because a later version may add them.
     *
     * @throws InvalidServiceException if the value is not an instance record, or its service and id do not match the
     *     key
     */
    public static Instance decode(String key, String value) {
        Instance instance;
        try {
            JsonObject json = new JsonObject(value);
            JsonObject agent = json.getJsonObject("agent", new JsonObject());
            instance = Instance.builder(
                            json.getString("service", ""),
                            json.getString("id", ""),
                            new AgentIdentity(agent.getString("id", ""), agent.getLong("epoch", 0L)))
                    .address(json.getString("address", ""), json.getInteger("port", 0))
                    .status(Status.parse(json.getString("status", "")))
                    .zone(json.getString("zone", ""))
                    .tags(texts(json.getJsonArray("tags", new JsonArray())))
                    .meta(textMap(json.getJsonObject("meta", new JsonObject())))
                    .weight(json.getInteger("weight", ServiceDefinition.DEFAULT_WEIGHT))
                    .ttlSeconds(json.getInteger("ttl", ServiceDefinition.DEFAULT_TTL_SECONDS))
                    .details(decodeDetails(json))
                    .build();
        } catch (DecodeException | ClassCastException | NullPointerException malformed) {
            // JsonObject reports nulls and values of the wrong type with these exceptions.
            throw new InvalidServiceException("record " + key + " is not a valid instance record");
        }
        if (!key.equals(instanceKey(instance.service(), instance.id()))) {
            throw new InvalidServiceException("record " + key + " does not match its key: it contains "
                    + instance.service() + "/" + instance.id());
        }
        return instance;
    }

    /** Returns an unmodifiable copy that keeps the order, so that equal maps encode to equal JSON. */
    static Map<String, String> ordered(Map<String, String> meta) {
        return Collections.unmodifiableMap(new LinkedHashMap<>(meta));
    }

    private static JsonObject json(Map<String, String> meta) {
        JsonObject json = new JsonObject();
        meta.forEach(json::put);
        return json;
    }

    private static List<String> texts(JsonArray array) {
        List<String> texts = new ArrayList<>(array.size());
        for (int i = 0; i < array.size(); i++) {
            texts.add(array.getString(i));
        }
        return texts;
    }

    private static Map<String, String> textMap(JsonObject object) {
        Map<String, String> map = new LinkedHashMap<>();
        for (String key : object.fieldNames()) {
            map.put(key, object.getString(key));
        }
        return map;
    }
}
