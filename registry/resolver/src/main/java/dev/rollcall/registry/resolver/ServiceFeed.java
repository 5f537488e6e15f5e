package dev.rollcall.registry.resolver;

import dev.rollcall.client.wire.FollowedList;
import dev.rollcall.client.wire.Listing;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The endpoint list of one service with its waiting requests and the outcomes of its traffic.
 *
 * <p>The list may be read from any thread; changes are confined to the resolver's context.
 */
final class ServiceFeed {
    final String service;
    final FollowedList<ServiceEndpoint> list;
    final ServiceTraffic traffic;

    private final RollcallResolver resolver;
    private final Iterable<Listener> listeners;

    private final Set<Promise<List<ServiceEndpoint>>> waiting = ConcurrentHashMap.newKeySet();

    private volatile @Nullable Listing<ServiceEndpoint> current;
    private volatile long lastUsedNanos = System.nanoTime();
    private volatile boolean closed;

    /** Receives changes of the services that are followed. Called in the resolver's context. */
    interface Listener {

        /** The service has a new list, which is not empty. */
        void hasEndpoints(ServiceFeed feed);

        /** The service is no longer followed. */
        void closed(ServiceFeed feed);
    }

    ServiceFeed(String service, RollcallResolver resolver, Iterable<Listener> listeners) {
        this.service = service;
        this.resolver = resolver;
        this.listeners = listeners;
        this.list = new FollowedList<>(
                service,
                resolver.settings,
                ServiceEndpoint.factory(service),
                listing -> resolver.execute(() -> publish(listing)));
        this.traffic = new ServiceTraffic(resolver.options.ejection());
    }

    void start() {
        if (!closed) {
            list.start();
        }
    }

    /** Returns the current list, which is the same object until the content changes; null before the first list. */
    @Nullable
    Listing<ServiceEndpoint> listing() {
        lastUsedNanos = System.nanoTime();
        return current;
    }

    /** Returns the state for metrics. */
    ServiceStatus status() {
        Listing<ServiceEndpoint> known = current;
        return new ServiceStatus(
                service,
                known == null ? 0 : known.items().size(),
                traffic.health.ejected(),
                list.isCached(),
                list.ageMs());
    }

    /** Completes with the current list, or with the first one when it arrives. Fails after {@code firstListTimeout}. */
    Future<List<ServiceEndpoint>> firstList() {
        lastUsedNanos = System.nanoTime();
        Promise<List<ServiceEndpoint>> promise = Promise.promise();
        waiting.add(promise);
        long timeoutMs = resolver.options.firstListTimeout().toMillis();
        long timer = resolver.vertx.setTimer(
                timeoutMs,
                id -> promise.tryFail(new NoEndpointsException(
                        service, "no agent sent the endpoints of " + service + " within " + timeoutMs + " ms")));
        // Read after the promise is registered, so that a list that arrives in between is not missed.
        Listing<ServiceEndpoint> known = current;
        if (known != null) {
            promise.tryComplete(known.items());
        } else if (closed) {
            promise.tryFail(closedException());
        }
        return promise.future().onComplete(done -> {
            waiting.remove(promise);
            resolver.vertx.cancelTimer(timer);
        });
    }

    /** Whether the service has no endpoints, so that this feed may be removed for another service. */
    boolean isEmpty() {
        Listing<ServiceEndpoint> known = current;
        return known == null || known.items().isEmpty();
    }

    long lastUsedNanos() {
        return lastUsedNanos;
    }

    boolean isClosed() {
        return closed;
    }

    /** Closes the stream and fails pending requests. */
    void close(boolean evicted) {
        closed = true;
        list.close(evicted);
        listeners.forEach(listener -> listener.closed(this));
        waiting.forEach(promise -> promise.tryFail(closedException()));
    }

    private void publish(Listing<ServiceEndpoint> listing) {
        if (closed) {
            return;
        }
        List<ServiceEndpoint> endpoints = listing.items();
        // In this order, so that no load balancer takes a new server of the standby for an endpoint.
        traffic.replace(listing);
        current = listing;
        if (!endpoints.isEmpty()) {
            listeners.forEach(listener -> listener.hasEndpoints(this));
        }
        waiting.forEach(promise -> promise.tryComplete(endpoints));
    }

    private NoEndpointsException closedException() {
        return new NoEndpointsException(service, "the resolver no longer follows " + service);
    }
}
