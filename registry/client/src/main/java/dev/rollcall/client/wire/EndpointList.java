package dev.rollcall.client.wire;

import dev.rollcall.client.syntax.HostNames;
import dev.rollcall.client.syntax.Labels;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The endpoints of a service as sent by an agent.
 *
 * @param listing each list is sorted by id
 * @param index store revision of the last change to the service
 * @param stale whether the agent has no connection to the store
 * @param reset whether the agent has loaded the list again
 * @param ageMs time for which it has had none, or for which the link to a site of the endpoints has been lost
 * @param json the complete text, in the format of the agent's API
 */
record EndpointList<T>(Listing<T> listing, long index, boolean stale, boolean reset, long ageMs, String json) {
    private static final int DEFAULT_WEIGHT = 100;

    /**
     * Parses a list.
     *
     * @throws RuntimeException if it is not a valid list
     */
    static <T> EndpointList<T> parse(String service, String text, EndpointFactory<T> factory) {
        JsonMap json = JsonMap.parse(text);
        return new EndpointList<>(
                Listing.ofEndpoints(json, records -> endpoints(service, records, factory)),
                json.number("index", 0L),
                json.flag("stale"),
                json.flag("reset"),
                json.number("age", 0L) * 1_000,
                text);
    }

    private static <T> List<T> endpoints(String service, List<JsonMap> records, EndpointFactory<T> factory) {
        return records.stream()
                // Consul's API can register services without a port.
                .filter(record -> record.number("port", -1) != 0)
                .sorted(Comparator.comparing(record -> record.text("id", "")))
                .map(record -> endpoint(service, record, factory))
                .toList();
    }

    private static <T> T endpoint(String target, JsonMap json, EndpointFactory<T> factory) {
        Map<String, String> meta = new HashMap<>();
        json.child("meta").fields().forEach((key, value) -> meta.put(key, String.valueOf(value)));
        return factory.create(
                json.text("name", HostNames.isLabel(target) ? target : nameOf(target, json)),
                json.text("id", ""),
                json.text("registeredId", json.text("id", "")),
                json.text("address", ""),
                (int) json.number("port", 0),
                json.text("status", "passing"),
                json.text("zone", ""),
                json.texts("tags"),
                meta,
                (int) json.number("weight", DEFAULT_WEIGHT),
                json.text("site", ""));
    }

    /** Records have no name if it equals the label. */
    private static String nameOf(String target, JsonMap json) {
        String label = json.text("service", target);
        return label.equals(Labels.of(target)) ? target : label;
    }

    boolean isEmpty() {
        return listing.items().isEmpty();
    }
}
