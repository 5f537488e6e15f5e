package dev.rollcall.registry.resolver;

import dev.rollcall.net.text.HostNames;
import dev.rollcall.net.text.Labels;
import dev.rollcall.net.text.TargetText;
import io.netty.util.NetUtil;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.SocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * An instance that may receive traffic, as reported by an agent.
 *
 * @param service the label or the target that the caller has asked for; else the registered name of the service
 * @param id instance id, unique within the service; used as key by the load balancer
 * @param address host name or IP address
 * @param port 1 to 65535
 * @param status {@code passing} or {@code warning}
 * @param zone empty if not set
 * @param tags tags of the instance
 * @param meta metadata of the instance
 * @param weight relative share of the traffic, 100 by default
 * @param name the name of the service as registered
 * @param registeredId the id as registered, which instances of several agents can share
 */
public record ServiceEndpoint(
        String service,
        String id,
        String address,
        int port,
        String status,
        String zone,
        List<String> tags,
        Map<String, String> meta,
        int weight,
        String name,
        String registeredId) {

    private static final int DEFAULT_WEIGHT = 100;

    /** Copies the collections and validates the fields that a connection needs. */
    public ServiceEndpoint {
        if (id.isEmpty() || address.isEmpty() || port < 1 || port > 65535) {
            throw new IllegalArgumentException(
                    "endpoint without id, address or port: '" + id + "' at '" + address + "':" + port);
        }
        tags = List.copyOf(tags);
        meta = Map.copyOf(meta);
    }

    /** Creates an endpoint whose registered name and id are its labels. */
    public ServiceEndpoint(
            String service,
            String id,
            String address,
            int port,
            String status,
            String zone,
            List<String> tags,
            Map<String, String> meta,
            int weight) {
        this(service, id, address, port, status, zone, tags, meta, weight, service, id);
    }

    /**
     * Parses one endpoint of an agent's response.
     *
     * @throws IllegalArgumentException if a required field is missing or invalid
     * @throws ClassCastException if a field has the wrong type
     */
    static ServiceEndpoint fromJson(String service, JsonObject json) {
        Map<String, String> meta = new TreeMap<>();
        json.getJsonObject("meta", new JsonObject()).forEach(pair -> meta.put(pair.getKey(), "" + pair.getValue()));
        List<String> tags = json.getJsonArray("tags", new JsonArray()).stream()
                .map(String::valueOf)
                .toList();
        String name = json.getString("name", HostNames.isLabel(service) ? service : nameOf(service, json));
        return new ServiceEndpoint(
                // The load balancer finds the feed by this text.
                HostNames.isLabel(service) || !TargetText.key(name).equals(service) ? service : name,
                json.getString("id", ""),
                json.getString("address", ""),
                json.getInteger("port", 0),
                json.getString("status", "passing"),
                json.getString("zone", ""),
                tags,
                meta,
                // Agents of 0.2.0 can send the weight 0.
                Math.max(1, json.getInteger("weight", DEFAULT_WEIGHT)),
                name,
                json.getString("registeredId", json.getString("id", "")));
    }

    /** Records have no name if it equals the label, and those from agents of 0.2.0 never have one. */
    private static String nameOf(String target, JsonObject json) {
        String label = json.getString("service", target);
        return label.equals(Labels.of(target)) ? target : label;
    }

    /** Whether a connection to this remote address is one to the endpoint. */
    boolean isAt(SocketAddress remote) {
        if (remote.port() != port) {
            return false;
        }
        if (address.equals(remote.host()) || address.equals(remote.hostAddress())) {
            return true;
        }
        // IPv6 addresses have several notations.
        byte[] bytes = NetUtil.createByteArrayFromIpAddressString(address);
        String remoteIp = remote.hostAddress();
        return bytes != null
                && remoteIp != null
                && Arrays.equals(bytes, NetUtil.createByteArrayFromIpAddressString(remoteIp));
    }

    @Override
    public String toString() {
        return name + "/" + id + " at " + address + ":" + port;
    }
}
