package dev.rollcall.registry.resolver;

import io.vertx.core.Future;
import io.vertx.core.net.Address;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.spi.endpoint.EndpointBuilder;
import io.vertx.core.spi.endpoint.EndpointResolver;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Adapts the resolver to the endpoint resolver interface of one Vert.x HTTP client. Vert.x discards an address that is
 * unused for a while; the feed of the service continues, so the next lookup is immediate.
 *
 * <p>Implements only the abstract methods of the interface, because its default methods differ between Vert.x 5.0 and
 * 5.1.
 *
 * @param <E> type that Vert.x builds from a list: the servers and the state of the load balancer
 */
record ServiceEndpointResolver<E>(Function<String, ServiceFeed> feeds)
        implements EndpointResolver<ServiceAddress, ServiceEndpoint, ServiceEndpointResolver.Balanced<E>, E> {

    @Override
    public @Nullable ServiceAddress tryCast(Address address) {
        return address instanceof ServiceAddress service ? service : null;
    }

    @Override
    public SocketAddress addressOf(ServiceEndpoint server) {
        return SocketAddress.inetSocketAddress(server.port(), server.address());
    }

    @Override
    public Future<Balanced<E>> resolve(ServiceAddress address, EndpointBuilder<E, ServiceEndpoint> builder) {
        try {
            ServiceFeed feed = feeds.apply(address.name());
            return feed.firstList().map(list -> new Balanced<>(feed, builder));
        } catch (NoEndpointsException refused) {
            return Future.failedFuture(refused);
        }
    }

    @Override
    public E endpoint(Balanced<E> state) {
        return state.current();
    }

    @Override
    public boolean isValid(Balanced<E> state) {
        return !state.feed.isClosed();
    }

    @Override
    public void dispose(Balanced<E> state) {
        // The feed belongs to the resolver and is shared with other clients.
    }

    @Override
    public void close() {
        // The feeds belong to the resolver.
    }

    /**
     * The endpoint list in the form that Vert.x requires. It is rebuilt only when the list has changed, because a
     * rebuild resets the load balancer.
     */
    static final class Balanced<E> {

        private final ServiceFeed feed;
        private final EndpointBuilder<E, ServiceEndpoint> builder;
        private volatile @Nullable Built<E> built;

        Balanced(ServiceFeed feed, EndpointBuilder<E, ServiceEndpoint> builder) {
            this.feed = feed;
            this.builder = builder;
        }

        /**
         * Returns the latest list.
         *
         * @throws NoEndpointsException if it is empty
         */
        E current() {
            Built<E> latest = built;
            return latest != null && latest.source == feed.endpoints() ? latest.result : rebuild();
        }

        private synchronized E rebuild() {
            List<ServiceEndpoint> source = Objects.requireNonNull(feed.endpoints());
            if (source.isEmpty()) {
                throw new NoEndpointsException(feed.service, "service " + feed.service + " has no endpoints");
            }
            Built<E> latest = built;
            if (latest == null || latest.source != source) {
                EndpointBuilder<E, ServiceEndpoint> next = builder;
                for (ServiceEndpoint server : source) {
                    next = next.addServer(server, server.id());
                }
                latest = new Built<>(source, next.build());
                built = latest;
            }
            return latest.result;
        }
    }

    private record Built<E>(List<ServiceEndpoint> source, E result) {}
}
