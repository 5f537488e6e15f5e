package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.request.ConsulPorts;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;

/**
 * Attributes of an instance that only Consul knows, as stored in {@link
 * dev.rollcall.registry.model.ServiceAttributes#consulExtension}. Any client can write to the store, so values of an unexpected type
 * are ignored.
 */
record Attributes(JsonObject json) {

    /** Whether an external service says that it speaks the protocol of Consul's mesh. It has no effect. */
    static final String CONNECT_NATIVE = "connectNative";

    /** The tags as they were given, if some are empty or repeated. */
    static final String TAGS = "tags";

    static final String SOCKET_PATH = "socketPath";
    static final String PORTS = "ports";

    static final String REGION = "region";
    static final String TAGGED_ADDRESSES = "taggedAddresses";
    static final String ENABLE_TAG_OVERRIDE = "enableTagOverride";

    private static final Attributes NONE = new Attributes(new JsonObject());

    static Attributes of(ServiceAttributes attributes) {
        String text = attributes.consulExtension();

        try {
            return text.isEmpty() ? NONE : new Attributes(new JsonObject(text));
        } catch (DecodeException malformed) {
            return NONE;
        }
    }

    String text(String key) {
        return json.getValue(key) instanceof String text ? text : "";
    }

    /** Returns the named ports as they were given, with the types that clients expect. */
    JsonArray ports(ServiceInstance instance) {
        JsonArray ports = new JsonArray();
        if (json.getValue(PORTS) instanceof JsonArray stored) {
            for (Object element : stored) {
                if (element instanceof JsonObject port
                        && port.getValue("Name") instanceof String name
                        && port.getValue("Port") instanceof Integer number) {
                    ports.add(JsonObject.of(
                            "Name", name, "Port", number, "Default", Boolean.TRUE.equals(port.getValue("Default"))));
                }
            }
        }
        return ports.isEmpty() ? new JsonArray(ConsulPorts.of(instance.ports(), instance.port())) : ports;
    }

    /** Returns the tags as they were given, unless an override has replaced them. */
    List<String> tags(ServiceInstance instance) {
        if (!(json.getValue(TAGS) instanceof JsonArray stored)) {
            return instance.tags();
        }
        List<String> given = stored.stream().map(String::valueOf).toList();
        return distinct(given).equals(instance.tags()) ? given : instance.tags();
    }

    static List<String> distinct(List<String> tags) {
        return tags.stream().filter(tag -> !tag.isEmpty()).distinct().toList();
    }

    boolean flag(String key) {
        return Boolean.TRUE.equals(json.getValue(key));
    }

    JsonObject object(String key) {
        return json.getValue(key) instanceof JsonObject object ? object : new JsonObject();
    }
}
