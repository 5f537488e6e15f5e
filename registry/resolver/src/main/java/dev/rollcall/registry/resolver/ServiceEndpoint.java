package dev.rollcall.registry.resolver;

import dev.rollcall.client.syntax.HostNames;
import dev.rollcall.client.syntax.TargetText;
import dev.rollcall.client.wire.EndpointFactory;
import io.netty.util.NetUtil;
import io.vertx.core.net.SocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * An instance that may receive traffic, as reported by an agent.
 *
 * @param service the label or the target that the caller has asked for; else the registered name of the service
 * @param id instance id, unique within the service; used as key by the load balancer
 * @param address host name or IP address
 * @param port 1 to 65535
 * @param status {@code passing}, {@code warning} or {@code suspect}; {@code critical} while {@code rollcall protect} keeps it
 * @param zone empty if not set
 * @param tags tags of the instance
 * @param meta metadata of the instance
 * @param weight relative share of the traffic, 100 by default
 * @param name the name of the service as registered
 * @param registeredId the id as registered, which instances of several agents can share
 * @param site where the instance runs; empty in a cluster without a name or a link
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
        String registeredId,
        String site) {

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
        this(service, id, address, port, status, zone, tags, meta, weight, service, id, "");
    }

    static EndpointFactory<ServiceEndpoint> factory(String target) {
        return (name, id, registeredId, address, port, status, zone, tags, meta, weight, site) -> {
            // The load balancer finds the feed by this text.
            String service = HostNames.isLabel(target) || !TargetText.key(name).equals(target) ? target : name;
            return new ServiceEndpoint(
                    service, id, address, port, status, zone, tags, meta, weight, name, registeredId, site);
        };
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
