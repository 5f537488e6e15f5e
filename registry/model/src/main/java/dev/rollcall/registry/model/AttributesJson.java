package dev.rollcall.registry.model;

import dev.rollcall.client.syntax.Authority;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;

/**
 * Encodes {@link ServiceAttributes} in lookups, records and definitions.
 *
 * <p>Stored form: the names, the weights and the ports are in the object {@code consul}. Agents read them there, and copy
 * that object from the definition of an external service to its record.
 */
final class AttributesJson {
    private static final int MAX_IP_TEXT = 45;

    private AttributesJson() {}

    /** Adds the fields that lookups show. */
    static JsonObject show(ServiceAttributes attributes, JsonObject json) {
        putText(json, "name", attributes.name());
        putText(json, "registeredId", attributes.id());
        putText(json, "site", attributes.site());
        putText(json, "wanAddress", attributes.wanAddress());
        return attributes.ports().isEmpty() ? json : json.put("ports", InstanceRecord.json(attributes.ports()));
    }

    /** Adds the fields of records and definitions, except {@code consul}. */
    static JsonObject store(ServiceAttributes attributes, JsonObject json) {
        if (!attributes.checkTags().isEmpty()) {
            json.put("checkTags", new JsonArray(attributes.checkTags()));
        }
        if (attributes.warmUp().isSet()) {
            json.put("warmUp", attributes.warmUp().encode());
        }
        if (!attributes.eurekaExtension().isEmpty()) {
            json.put("eureka", new JsonObject(attributes.eurekaExtension()));
        }
        putText(json, "seenAs", attributes.seenAs());
        return attributes.addressInherited() ? json.put("addressInherited", true) : json;
    }

    /** Reads the result of {@link #store}. Programs that write records themselves may have given a field another type. */
    static ServiceAttributes read(JsonObject json) {
        List<String> checkTags = json.getValue("checkTags") instanceof JsonArray tags
                ? tags.stream()
                        .limit(ServiceDefinition.MAX_CHECKS)
                        .map(String::valueOf)
                        .toList()
                : List.of();
        return ServiceAttributes.NONE
                .withAddressInherited(Boolean.TRUE.equals(json.getValue("addressInherited")))
                .withEurekaExtension(json.getValue("eureka") instanceof JsonObject eureka ? text(eureka) : "")
                .withSeenAs(json.getValue("seenAs") instanceof String seen && seen.length() <= MAX_IP_TEXT ? seen : "")
                .withCheckTags(checkTags)
                .withWarmUp(WarmUp.decode(json.getValue("warmUp")))
                .withPorts(NamedPorts.usable(json.getValue("ports")));
    }

    /** Returns the object {@code consul}. */
    static JsonObject consul(ServiceAttributes attributes) {
        JsonObject json = new JsonObject();
        putText(json, "id", attributes.id());
        putText(json, "name", attributes.name());
        StatusWeights weights = attributes.weights();
        if (weights != null) {
            json.put("weights", JsonObject.of("Passing", weights.passing(), "Warning", weights.warning()));
        }
        if (!attributes.consulExtension().isEmpty()) {
            json.mergeIn(new JsonObject(attributes.consulExtension()));
        }
        if (!attributes.wanAddress().equals(taggedWanAddress(json))) {
            putText(json, "wanAddress", attributes.wanAddress());
        }
        // A registration through Consul's API has the list "ports".
        boolean listed = attributes.ports().equals(NamedPorts.usable(json.getValue("ports")));
        return listed ? json : json.put("namedPorts", InstanceRecord.json(attributes.ports()));
    }

    /** Validates the WAN address of a definition, or derives it as the readers of its record will. */
    static ServiceAttributes withCheckedWanAddress(ServiceAttributes attributes) {
        if (!attributes.wanAddress().isEmpty()) {
            SiteCopy.parseWanAddress(attributes.wanAddress());
        } else if (attributes.consulExtension().contains("\"wan\"")) {
            return attributes.withWanAddress(taggedWanAddress(consul(attributes)));
        }
        return attributes;
    }

    /** Returns the address that a client of Consul has tagged as {@code wan}; empty if there is none. */
    private static String taggedWanAddress(JsonObject consul) {
        if (consul.getValue("taggedAddresses") instanceof JsonObject tagged
                && tagged.getValue("wan") instanceof JsonObject wan
                && wan.getValue("Address") instanceof String host) {
            int port = wan.getValue("Port") instanceof Integer number ? number : 0;
            return SiteCopy.usable(port == 0 ? host : new Authority(host, port).toString());
        }
        return "";
    }

    static String consulText(ServiceAttributes attributes) {
        return text(consul(attributes));
    }

    static ServiceAttributes withConsul(ServiceAttributes attributes, String text) {
        return withConsul(attributes, text.isEmpty() ? new JsonObject() : JsonInput.object("consul", text));
    }

    /** Takes the typed fields out of the object {@code consul}. The rest is the extension. */
    static ServiceAttributes withConsul(ServiceAttributes attributes, JsonObject consul) {
        JsonReader weights = new JsonReader(consul).child("weights");
        int passing = (int) weights.number("Passing", 1, 0, Integer.MAX_VALUE);
        int warning = (int) weights.number("Warning", passing, 0, Integer.MAX_VALUE);
        Object ports = consul.containsKey("namedPorts") ? consul.remove("namedPorts") : consul.getValue("ports");
        String wan = consul.remove("wanAddress") instanceof String given ? SiteCopy.usable(given) : "";
        String name = consul.remove("name") instanceof String given ? given : "";
        return attributes
                .withWanAddress(wan.isEmpty() ? taggedWanAddress(consul) : wan)
                .withPorts(attributes.ports().isEmpty() ? NamedPorts.usable(ports) : attributes.ports())
                .withNames(name, consul.remove("id") instanceof String id ? id : "")
                .withWeights(consul.remove("weights") == null ? null : new StatusWeights(passing, warning))
                .withConsulExtension(text(consul));
    }

    private static String text(JsonObject json) {
        return json.isEmpty() ? "" : json.encode();
    }

    /** Leaves out an empty text. */
    static void putText(JsonObject json, String field, String text) {
        if (!text.isEmpty()) {
            json.put(field, text);
        }
    }
}
