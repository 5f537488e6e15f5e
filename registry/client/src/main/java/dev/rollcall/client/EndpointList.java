package dev.rollcall.client;

import dev.rollcall.client.wire.JsonMap;
import java.util.Comparator;
import java.util.List;

/**
 * The endpoints of a service as sent by an agent.
 *
 * @param endpoints sorted by id
 * @param index store revision of the last change to the service
 * @param stale whether the agent has no connection to the store
 * @param ageMs time for which it has had none, or for which the link to a site of the endpoints has been lost
 * @param json the complete text, in the format of the agent's API
 */
record EndpointList(List<Endpoint> endpoints, long index, boolean stale, long ageMs, String json) {

    /**
     * Parses a list.
     *
     * @throws RuntimeException if it is not a valid list
     */
    static EndpointList parse(String service, String text) {
        JsonMap json = JsonMap.parse(text);
        List<Endpoint> endpoints = json.children("endpoints").stream()
                // Consul's API can register services without a port.
                .filter(record -> record.number("port", -1) != 0)
                .map(record -> Endpoint.fromJson(service, record))
                .sorted(Comparator.comparing(Endpoint::id))
                .toList();
        return new EndpointList(
                endpoints, json.number("index", 0L), json.flag("stale"), json.number("age", 0L) * 1_000, text);
    }

    boolean isEmpty() {
        return endpoints.isEmpty();
    }
}
