package dev.rollcall.spring;

import dev.rollcall.client.Endpoint;
import dev.rollcall.client.wire.Listing;
import java.util.AbstractList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.loadbalancer.cache.LoadBalancerCacheManager;
import org.springframework.cloud.loadbalancer.core.CachingServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.DelegatingServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.DiscoveryClientServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.HealthCheckServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Keeps a chain of Spring's suppliers current, such as that for sticky sessions. Its cache would keep a drained instance for 35 s,
 * and its health checks ask the discovery client only once.
 */
@SuppressWarnings("ReferenceEquality") // The client returns the same listing until a change.
final class RefreshedSupplier extends DelegatingServiceInstanceListSupplier {
    private final Lookups lookups;
    private final ObjectProvider<LoadBalancerCacheManager> caches;

    /** The listing for which the chain was last refreshed; null if it has to be refreshed. */
    private volatile @Nullable Listing<Endpoint> seen;

    RefreshedSupplier(
            ServiceInstanceListSupplier chain, Lookups lookups, ObjectProvider<LoadBalancerCacheManager> caches) {
        super(chain);
        this.lookups = lookups;
        this.caches = caches;
    }

    static boolean isNeededBy(ServiceInstanceListSupplier chain) {
        return linksOf(chain).anyMatch(DiscoveryClientServiceInstanceListSupplier.class::isInstance)
                && linksOf(chain)
                        .noneMatch(link -> link instanceof PushedInstanceSupplier || link instanceof RefreshedSupplier);
    }

    private static Stream<ServiceInstanceListSupplier> linksOf(ServiceInstanceListSupplier chain) {
        return Stream.concat(
                Stream.of(chain),
                chain instanceof DelegatingServiceInstanceListSupplier outer
                        ? linksOf(outer.getDelegate())
                        : Stream.empty());
    }

    @Override
    public Flux<List<ServiceInstance>> get() {
        return current(delegate);
    }

    @Override
    @SuppressWarnings("rawtypes") // Spring's signature
    public Flux<List<ServiceInstance>> get(Request request) {
        return current(() -> delegate.get(request));
    }

    private Flux<List<ServiceInstance>> current(Supplier<Flux<List<ServiceInstance>>> chain) {
        return Mono.fromFuture(() -> lookups.listing(getServiceId())).flatMapMany(listing -> {
            if (listing != seen) {
                refresh(listing);
            }
            return chain.get().map(supplied -> withoutSchemes(stillListed(supplied, listing)));
        });
    }

    private synchronized void refresh(Listing<Endpoint> listing) {
        if (!listing.equals(seen)) {
            caches.ifAvailable(manager -> Optional.ofNullable(
                            manager.getCache(CachingServiceInstanceListSupplier.SERVICE_INSTANCE_CACHE_NAME))
                    .ifPresent(cache -> cache.evict(getServiceId())));
            linksOf(delegate).forEach(link -> {
                if (link instanceof HealthCheckServiceInstanceListSupplier checks) {
                    checks.afterPropertiesSet();
                }
            });
        }
        seen = listing;
    }

    /** A concurrent request can put an old list back into the cache. */
    private List<ServiceInstance> stillListed(List<ServiceInstance> supplied, Listing<Endpoint> listing) {
        if (supplied.isEmpty()
                || !(supplied.get(0) instanceof EndpointInstance first)
                || first.source().equals(listing)) {
            return supplied;
        }
        List<ServiceInstance> rest = supplied.stream()
                .filter(one -> !(one instanceof EndpointInstance own) || own.isIn(listing))
                .toList();
        // The supplier that prefers one instance returns the object that it got from this class, however old that is.
        if (first instanceof EndpointInstance.Discovered || rest.isEmpty()) {
            seen = null;
        }
        return rest.isEmpty() ? EndpointInstance.listOf(getServiceId(), listing) : rest;
    }

    /** Returns a view, because Spring's weighted list has an element for each unit of weight. */
    private static List<ServiceInstance> withoutSchemes(List<ServiceInstance> supplied) {
        return new AbstractList<>() {
            @Override
            public ServiceInstance get(int index) {
                ServiceInstance one = supplied.get(index);
                return one instanceof EndpointInstance.Discovered own ? own.withoutScheme() : one;
            }

            @Override
            public int size() {
                return supplied.size();
            }
        };
    }
}
