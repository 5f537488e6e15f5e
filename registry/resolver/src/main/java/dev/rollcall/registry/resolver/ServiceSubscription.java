package dev.rollcall.registry.resolver;

import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes the endpoint lists of one service to a callback until {@link #close}: see {@link RollcallClient#subscribe}. Thread-safe. */
public final class ServiceSubscription implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ServiceSubscription.class);

    private final ServiceFeed feed;
    private final Consumer<List<ServiceEndpoint>> callback;
    private final Executor executor;
    private final Consumer<ServiceSubscription> onClosed;

    // Guarded by this.
    private @Nullable List<ServiceEndpoint> latest;
    private @Nullable List<ServiceEndpoint> delivered;
    private boolean delivering;
    private boolean closed;

    ServiceSubscription(
            ServiceFeed feed,
            Consumer<List<ServiceEndpoint>> callback,
            Executor executor,
            Consumer<ServiceSubscription> onClosed) {
        this.feed = feed;
        this.callback = callback;
        this.executor = executor;
        this.onClosed = onClosed;
    }

    /**
     * Returns the current endpoints, possibly none. Blocks until the first list has arrived, so a gateway can call it before it
     * reports that it is ready. The callback may not have received this list yet.
     *
     * @throws NoEndpointsException if no list arrives within {@link RollcallOptions#firstListTimeout}, or after {@link #close}
     */
    public List<ServiceEndpoint> endpoints() {
        synchronized (this) {
            if (closed) {
                throw new NoEndpointsException(feed.service(), "the subscription to " + feed.service() + " is closed");
            }
            if (latest != null) {
                return latest;
            }
        }
        try {
            return feed.firstList().toCompletionStage().toCompletableFuture().join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof NoEndpointsException none ? none : e;
        }
    }

    /** Ends the subscription. Does not wait for a callback that is in progress, and may be called from it. */
    @Override
    public void close() {
        end();
        onClosed.accept(this);
    }

    ServiceFeed feed() {
        return feed;
    }

    synchronized void end() {
        closed = true;
    }

    /** Replaces the list that the callback has not received yet. Never blocks. */
    synchronized void offer(List<ServiceEndpoint> endpoints) {
        latest = endpoints;
        if (!delivering && !closed && endpoints != delivered) {
            executor.execute(this::deliver);
            delivering = true;
        }
    }

    private void deliver() {
        for (List<ServiceEndpoint> endpoints = next(); endpoints != null; endpoints = next()) {
            try {
                callback.accept(endpoints);
            } catch (Throwable e) { // any failure would end the deliveries
                LOG.warn("service {}: a subscriber has failed; it gets the next list", feed.service(), e);
            }
        }
    }

    private synchronized @Nullable List<ServiceEndpoint> next() {
        // A feed keeps its list object until the content changes.
        delivering = !closed && latest != delivered;
        delivered = latest;
        return delivering ? latest : null;
    }
}
