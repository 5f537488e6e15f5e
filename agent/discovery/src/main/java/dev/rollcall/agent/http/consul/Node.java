package dev.rollcall.agent.http.consul;

import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * A Consul node: an agent, as other agents see it.
 *
 * @param name name of the agent
 * @param index index of the last change
 * @param meta only the node of an external service has any
 * @param external whether it has only external services, and so is no agent
 */
record Node(String name, String address, String datacenter, long index, JsonObject meta, boolean external) {
    /** Returns an id that depends only on the name. */
    static String id(String name) {
        return UUID.nameUUIDFromBytes(("rollcall node " + name).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    JsonObject json() {
        return new JsonObject()
                .put("ID", id(name))
                .put("Node", name)
                .put("Address", address)
                .put("Datacenter", datacenter)
                .put("TaggedAddresses", taggedAddresses())
                .put("Meta", meta)
                .put("CreateIndex", index)
                .put("ModifyIndex", index);
    }

    JsonObject taggedAddresses() {
        return new JsonObject().put("lan", address).put("wan", address);
    }
}
