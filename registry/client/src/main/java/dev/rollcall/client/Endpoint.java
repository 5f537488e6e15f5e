package dev.rollcall.client;

import dev.rollcall.client.wire.JsonMap;
import dev.rollcall.common.text.HostNames;
import dev.rollcall.common.text.Labels;
import dev.rollcall.net.Authority;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * An instance that may receive traffic.
 *
 * @param service the name of the service as registered
 * @param id unique within the service
 * @param registeredId the id as registered, which instances of several agents can share
 * @param address host name or IP address
 * @param port the default port, or the one that the target names
 * @param status {@code passing}, {@code warning} or {@code suspect}; {@code critical} while {@code rollcall protect} keeps it
 * @param zone empty if not set
 * @param weight relative share of the traffic, at least 1; includes the split of the service
 * @param site where the instance runs; empty in a cluster without a name or a link
 */
public record Endpoint(
        String service,
        String id,
        String registeredId,
        String address,
        int port,
        String status,
        String zone,
        List<String> tags,
        Map<String, String> meta,
        int weight,
        String site) {
    private static final int DEFAULT_WEIGHT = 100;

    /** Copies the collections and validates the fields that a connection needs. */
    public Endpoint {
        if (id.isEmpty() || address.isEmpty() || port < 1 || port > 65535) {
            throw new IllegalArgumentException(
                    "endpoint without id, address or port: '" + id + "' at '" + address + "':" + port);
        }
        tags = List.copyOf(tags);
        meta = Map.copyOf(meta);
    }

    /** Returns {@code address:port} for a URL, with brackets around an IPv6 address. */
    public String authority() {
        return new Authority(address, port).toString();
    }

    static Endpoint fromJson(String target, JsonMap json) {
        Map<String, String> meta = new HashMap<>();
        json.child("meta").fields().forEach((key, value) -> meta.put(key, String.valueOf(value)));
        return new Endpoint(
                json.text("name", HostNames.isLabel(target) ? target : nameOf(target, json)),
                json.text("id", ""),
                json.text("registeredId", json.text("id", "")),
                json.text("address", ""),
                (int) json.number("port", 0),
                json.text("status", "passing"),
                json.text("zone", ""),
                json.texts("tags"),
                meta,
                // Agents of 0.2.0 can send the weight 0.
                Math.max(1, (int) json.number("weight", DEFAULT_WEIGHT)),
                json.text("site", ""));
    }

    /** Records have no name if it equals the label, and those from agents of 0.2.0 never have one. */
    private static String nameOf(String target, JsonMap json) {
        String label = json.text("service", target);
        return label.equals(Labels.of(target)) ? target : label;
    }
}
