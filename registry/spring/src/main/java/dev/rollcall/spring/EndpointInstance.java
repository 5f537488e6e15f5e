package dev.rollcall.spring;

import dev.rollcall.client.Endpoint;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;

/** An endpoint as a Spring Cloud instance. */
final class EndpointInstance extends DefaultServiceInstance {
    /** The metadata key of instances that serve HTTPS. Spring Cloud Consul registers the same one. */
    static final String SECURE = "secure";

    private final Endpoint endpoint;

    private EndpointInstance(String target, Endpoint endpoint) {
        super(
                endpoint.id(),
                target,
                uriHost(endpoint.address()),
                endpoint.port(),
                Boolean.parseBoolean(endpoint.meta().get(SECURE)),
                metadata(endpoint));
        this.endpoint = endpoint;
    }

    static List<ServiceInstance> listOf(String target, List<Endpoint> endpoints) {
        return endpoints.stream()
                .<ServiceInstance>map(endpoint -> new EndpointInstance(target, endpoint))
                .toList();
    }

    Endpoint endpoint() {
        return endpoint;
    }

    /** Spring puts the host into URIs as it is, so an IPv6 address needs its brackets. */
    private static String uriHost(String address) {
        return address.contains(":") ? "[" + address + "]" : address;
    }

    /** Adds the site, and the keys that Spring's suppliers for weights and zones read. */
    private static Map<String, String> metadata(Endpoint endpoint) {
        Map<String, String> metadata = new LinkedHashMap<>(endpoint.meta());
        metadata.put("weight", Integer.toString(endpoint.weight()));
        if (!endpoint.zone().isEmpty()) {
            metadata.put("zone", endpoint.zone());
        }
        if (!endpoint.site().isEmpty()) {
            metadata.putIfAbsent("site", endpoint.site());
        }
        return metadata;
    }
}
