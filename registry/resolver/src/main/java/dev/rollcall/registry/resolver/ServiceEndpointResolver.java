package dev.rollcall.registry.resolver;

import dev.rollcall.client.wire.Listing;
import io.vertx.core.Future;
import io.vertx.core.net.Address;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.spi.endpoint.EndpointBuilder;
import io.vertx.core.spi.endpoint.EndpointResolver;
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
 * @param withStandby whether the load balancer can tell the standby from the endpoints, and so may get both
 * @param <E> type that Vert.x builds from a list: the servers and the state of the load balancer
 */
record ServiceEndpointResolver<E>(Function<String, ServiceFeed> feeds, boolean withStandby)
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
            return feed.firstList().map(list -> new Balanced<>(feed, withStandby, builder));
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
    @SuppressWarnings("ReferenceEquality") // The feed returns the same object until a change.
    static final class Balanced<E> {

        private final ServiceFeed feed;
        private final boolean withStandby;
        private final EndpointBuilder<E, ServiceEndpoint> builder;
        private volatile @Nullable Built<E> built;

        Balanced(ServiceFeed feed, boolean withStandby, EndpointBuilder<E, ServiceEndpoint> builder) {
            this.feed = feed;
            this.withStandby = withStandby;
            this.builder = builder;
        }

        /**
         * Returns the latest list.
         *
         * @throws NoEndpointsException if it is empty
         */
        E current() {
            Built<E> latest = built;
            return latest != null && latest.source == feed.listing() ? latest.result : rebuild();
        }

        private synchronized E rebuild() {
            Listing<ServiceEndpoint> source = Objects.requireNonNull(feed.listing());
            if (source.items().isEmpty()) {
                throw new NoEndpointsException(feed.service, source.noEndpoints(feed.service));
            }
            Built<E> latest = built;
            if (latest == null || latest.source != source) {
                EndpointBuilder<E, ServiceEndpoint> next = builder;
                for (ServiceEndpoint server : withStandby ? source.withStandby() : source.items()) {
                    next = next.addServer(server, server.id());
                }
                latest = new Built<>(source, next.build());
                built = latest;
            }
            return latest.result;
        }
    }

    private record Built<E>(Listing<ServiceEndpoint> source, E result) {}
}
