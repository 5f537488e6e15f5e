package dev.rollcall.client;

import dev.rollcall.client.wire.Listing;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Follows the endpoints of one target until {@link #close}: see {@link Rollcall#subscribe}. Thread-safe. */
public final class Subscription implements AutoCloseable {
    private final TargetFeed feed;
    private final String zone;
    private final Runnable onClosed;
    private volatile @Nullable Rotation rotation;
    private volatile boolean closed;

    private record Rotation(Listing<Endpoint> list, EndpointPicker picker) {}

    Subscription(TargetFeed feed, String zone, Runnable onClosed) {
        this.feed = feed;
        this.zone = zone;
        this.onClosed = onClosed;
    }

    /**
     * Returns the current endpoints, possibly none. Blocks until the first list has arrived.
     *
     * @throws NoEndpointsException if no list arrives within {@link RollcallBuilder#firstListTimeout}, or after {@link #close}
     */
    public List<Endpoint> endpoints() {
        try {
            return endpointsAsync().join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof NoEndpointsException none ? none : e;
        }
    }

    /** Like {@link #endpoints}, but does not block. */
    public CompletableFuture<List<Endpoint>> endpointsAsync() {
        return closed ? CompletableFuture.failedFuture(feed.closedException()) : feed.endpoints();
    }

    /**
     * Returns the endpoint for the next request, by smooth weighted round robin. Picks stay in the client's zone while its endpoints
     * have at least half of the average weight of the other zones. Blocks like {@link #endpoints}.
     *
     * @throws NoEndpointsException if there is none
     */
    @SuppressWarnings("ReferenceEquality") // The feed returns the same object until a change.
    public Endpoint pick() {
        Listing<Endpoint> list = listing();
        if (list.items().isEmpty()) {
            throw new NoEndpointsException(feed.target, list.noEndpoints(feed.target));
        }
        Rotation current = rotation;
        if (current == null || current.list != list) {
            current = new Rotation(list, new EndpointPicker(list.items(), zone, list.otherSites()));
            rotation = current;
        }
        return current.picker.next();
    }

    /**
     * Returns the endpoints of the next site in the service's failover rule, possibly none. They are only for requests that can
     * reach none of the {@link #endpoints}. Blocks like that method.
     */
    public List<Endpoint> standby() {
        return listing().standby();
    }

    private Listing<Endpoint> listing() {
        endpoints();
        return feed.listing();
    }

    /** Ends the subscription. Does not wait for a callback that is in progress, and may be called from it. */
    @Override
    public void close() {
        closed = true;
        onClosed.run();
    }
}
