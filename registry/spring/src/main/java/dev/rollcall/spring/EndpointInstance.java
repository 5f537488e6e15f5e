package dev.rollcall.spring;

import dev.rollcall.client.Endpoint;
import dev.rollcall.client.wire.Listing;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;

/** An endpoint as a Spring Cloud instance. */
sealed class EndpointInstance extends DefaultServiceInstance permits BalancedInstance, EndpointInstance.Discovered {
    /** The metadata key of instances that serve HTTPS. Spring Cloud Consul registers the same one. */
    static final String SECURE = "secure";

    private final Endpoint endpoint;
    private final Listing<Endpoint> source;

    EndpointInstance(String target, Endpoint endpoint, Listing<Endpoint> source) {
        super(
                endpoint.id(),
                target,
                uriHost(endpoint.address()),
                endpoint.port(),
                Boolean.parseBoolean(endpoint.meta().get(SECURE)),
                metadata(endpoint));
        this.endpoint = endpoint;
        this.source = source;
    }

    /** Returns the endpoints, without the standby. */
    static List<ServiceInstance> listOf(String target, Listing<Endpoint> listing) {
        return listing.items().stream()
                .<ServiceInstance>map(endpoint -> new EndpointInstance(target, endpoint, listing))
                .toList();
    }

    /** Like {@link #listOf}, for a discovery client. */
    static List<ServiceInstance> discovered(String target, Listing<Endpoint> listing) {
        return listing.items().stream()
                .<ServiceInstance>map(endpoint -> new Discovered(target, endpoint, listing))
                .toList();
    }

    /** An instance that tells its scheme. In a load balancer, that would replace the scheme of {@code https://orders} or {@code lb:ws://orders}. */
    static final class Discovered extends EndpointInstance {
        private Discovered(String target, Endpoint endpoint, Listing<Endpoint> source) {
            super(target, endpoint, source);
        }

        @Override
        public String getScheme() {
            return isSecure() ? "https" : "http";
        }
    }

    EndpointInstance withoutScheme() {
        return new EndpointInstance(getServiceId(), endpoint, source);
    }

    boolean isIn(Listing<Endpoint> listing) {
        return listing.items().stream().anyMatch(other -> other.authority().equals(endpoint.authority()));
    }

    /** Returns the listing with this endpoint. It carries the standby past Spring's suppliers to the load balancer. */
    Listing<Endpoint> source() {
        return source;
    }

    /** Spring's retries look for the chosen instance in the supplied list, so the class must not matter. */
    @Override
    public final boolean equals(@Nullable Object other) {
        return other instanceof EndpointInstance instance && endpoint.equals(instance.endpoint);
    }

    @Override
    public final int hashCode() {
        return endpoint.hashCode();
    }

    /** Spring puts the host into URIs as it is, so an IPv6 address needs its brackets. */
    static String uriHost(String address) {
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
