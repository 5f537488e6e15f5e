package dev.rollcall.registry.resolver;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Comparator;
import java.util.List;

/**
 * The endpoints of a service as sent by an agent.
 *
 * @param endpoints sorted by id
 * @param index store revision of the last change to the service
 * @param stale whether the agent has no connection to the store
 * @param ageMs time for which it has had none
 * @param json the complete text, in the format of the agent's API
 */
record EndpointList(List<ServiceEndpoint> endpoints, long index, boolean stale, long ageMs, String json) {

    /**
     * Parses a list.
     *
     * @throws RuntimeException if it is not a valid list
     */
    static EndpointList parse(String service, String text) {
        JsonObject json = new JsonObject(text);
        List<ServiceEndpoint> endpoints = json.getJsonArray("endpoints", new JsonArray()).stream()
                // Consul's API can register services without a port.
                .filter(record -> ((JsonObject) record).getInteger("port", -1) != 0)
                .map(record -> ServiceEndpoint.fromJson(service, (JsonObject) record))
                .sorted(Comparator.comparing(ServiceEndpoint::id))
                .toList();
        return new EndpointList(
                endpoints,
                json.getLong("index", 0L),
                json.getBoolean("stale", false),
                json.getLong("age", 0L) * 1_000,
                text);
    }

    boolean isEmpty() {
        return endpoints.isEmpty();
    }
}
