package dev.rollcall.client;

import dev.rollcall.client.syntax.Authority;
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
}
