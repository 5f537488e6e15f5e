package dev.rollcall.client.wire;

import java.util.List;
import java.util.Map;

/** Creates the public type of an endpoint, which differs between the client and the resolver. The parameters are those of the client's. */
public interface EndpointFactory<T> {
    T create(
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
            String site);
}
