package dev.rollcall.registry.resolver;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientConnection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The endpoint list of one service, updated by one event stream. The last list remains available while no agent
 * responds. If there is none yet, the one in the cache is used.
 *
 * <p>The list may be read from any thread; changes are confined to the resolver's context.
 */
final class ServiceFeed {

    private static final Logger LOG = LoggerFactory.getLogger(ServiceFeed.class);

    private final String service;
    private final Vertx vertx;
    private final RollcallOptions options;
    private final @Nullable EndpointCache cache;
    private final List<Listener> listeners;
    private final ServiceStream stream;
    private final ServiceTraffic traffic;

    private final Set<Promise<List<ServiceEndpoint>>> waiting = ConcurrentHashMap.newKeySet();
    private final Set<ServiceSubscription> subscriptions = ConcurrentHashMap.newKeySet();
    private final CurrentEndpoints current = new CurrentEndpoints(System.nanoTime());
    private volatile long lastUsedNanos = System.nanoTime();
    private volatile boolean closed;

    private EndpointCache.@Nullable Cached cached;
    /** Whether the cached list may replace that no agent has sent one, or only an empty one without a connection. */
    private boolean cacheIsDue;
    /** Whether an agent has sent a list that is up to date, which makes the cached one obsolete. */
    private boolean cacheIsObsolete;
    /** The last list of a stream if it is doubtful. */
    private @Nullable Doubt doubt;

    /** Receives changes of the services that are followed. Called in the resolver's context. */
    interface Listener {

        /** The service has a new list, which is not empty. */
        void hasEndpoints(ServiceFeed feed);

        /** The service is no longer followed. */
        void closed(ServiceFeed feed);
    }

    private record Doubt(int streamNumber, EndpointList list) {}

    ServiceFeed(
            String service,
            Vertx vertx,
            RollcallOptions options,
            AgentConnection link,
            @Nullable EndpointCache cache,
            List<Listener> listeners) {
        this.service = service;
        this.vertx = vertx;
        this.options = options;
        this.cache = cache;
        this.listeners = listeners;
        this.stream = new ServiceStream(service, vertx, options, link, this::received);
        this.traffic = new ServiceTraffic(options.ejection());
    }

    /** Opens the stream if there is a connection, and reads the cache. */
    void start(@Nullable HttpClientConnection connection) {
        if (connection != null) {
            open(connection);
        }
        if (cache != null) {
            cache.load(service).onSuccess(found -> {
                cached = found.orElse(null);
                if (cacheIsDue) {
                    useCache();
                }
            });
            vertx.setTimer(Math.max(1, options.firstListTimeout().toMillis() / 5), timer -> {
                cacheIsDue = true;
                useCache();
            });
        }
    }

    String service() {
        return service;
    }

    ServiceTraffic traffic() {
        return traffic;
    }

    /** Returns the subscriptions that get each list. They are added and removed under the resolver's lock. */
    Set<ServiceSubscription> subscriptions() {
        return subscriptions;
    }

    /** Returns the current list, which is the same object until the content changes; null before the first list. */
    @Nullable
    List<ServiceEndpoint> endpoints() {
        lastUsedNanos = System.nanoTime();
        return current.get();
    }

    /** Returns the state for metrics. */
    ServiceStatus status() {
        List<ServiceEndpoint> known = current.get();
        return new ServiceStatus(
                service,
                known == null ? 0 : known.size(),
                traffic.health.ejected(),
                current.isCached(),
                current.ageMs(System.nanoTime()));
    }

    /** Completes with the current list, or with the first one when it arrives. Fails after {@code firstListTimeout}. */
    Future<List<ServiceEndpoint>> firstList() {
        lastUsedNanos = System.nanoTime();
        Promise<List<ServiceEndpoint>> promise = Promise.promise();
        waiting.add(promise);
        long timer = vertx.setTimer(
                options.firstListTimeout().toMillis(),
                id -> promise.tryFail(new NoEndpointsException(
                        service,
                        "no agent sent the endpoints of " + service + " within "
                                + options.firstListTimeout().toMillis() + " ms")));
        // Read after the promise is registered, so that a list that arrives in between is not missed.
        List<ServiceEndpoint> known = current.get();
        if (known != null) {
            promise.tryComplete(known);
        } else if (closed) {
            promise.tryFail(closedException());
        }
        return promise.future().onComplete(done -> {
            waiting.remove(promise);
            vertx.cancelTimer(timer);
        });
    }

    /** Whether the service has no endpoints, so that this feed may be removed for another service. */
    boolean isEmpty() {
        List<ServiceEndpoint> known = current.get();
        return known == null || known.isEmpty();
    }

    /** Whether an agent keeps the list up to date. */
    boolean isLive() {
        return current.get() != null && current.ageMs(System.nanoTime()) == 0;
    }

    long lastUsedNanos() {
        return lastUsedNanos;
    }

    boolean isClosed() {
        return closed;
    }

    /** Opens the stream on a connection if it is not open. */
    void open(HttpClientConnection connection) {
        stream.open(connection);
    }

    /** Called when the connection is closed, and the stream with it. */
    void disconnected() {
        stream.disconnected();
        current.disconnected(System.nanoTime());
    }

    /** Whether the stream has exceeded a timeout. */
    boolean isSilent(long nowNanos) {
        return stream.isSilent(nowNanos);
    }

    /** Closes the stream and fails pending requests. */
    void close() {
        closed = true;
        stream.close();
        subscriptions.forEach(ServiceSubscription::end);
        listeners.forEach(listener -> listener.closed(this));
        waiting.forEach(promise -> promise.tryFail(closedException()));
    }

    private void received(EndpointList list) {
        if (list.isEmpty() && list.stale()) {
            cacheIsDue = true;
            if (useCache()) {
                return;
            }
        }
        Doubt earlier = doubt;
        doubt = null;
        switch (current.offer(list, System.nanoTime())) {
            case REPLACED -> replaced(list);
            case DOUBTFUL -> {
                doubt = new Doubt(stream.number(), list);
                if (earlier == null || earlier.streamNumber != stream.number()) {
                    confirmLater(stream.number());
                }
            }
            case KEPT -> LOG.debug("service {}: ignoring a stale list with index {}", service, list.index());
        }
    }

    /** Agents that have just restarted register their services again within this time. */
    private void confirmLater(int streamNumber) {
        long delayMs = 2 * options.firstListTimeout().toMillis();
        LOG.warn("service {}: a new agent has no endpoints; keeping the last ones for {} ms", service, delayMs);
        vertx.setTimer(delayMs, timer -> {
            Doubt confirmed = doubt;
            if (confirmed != null && confirmed.streamNumber == streamNumber && streamNumber == stream.number()) {
                doubt = null;
                current.confirmEmpty(confirmed.list, System.nanoTime());
                replaced(confirmed.list);
            }
        });
    }

    private void replaced(EndpointList list) {
        cacheIsObsolete |= !list.stale();
        List<ServiceEndpoint> endpoints = Objects.requireNonNull(current.get());
        if (endpoints != traffic.endpoints()) {
            LOG.debug("service {} has {} endpoints", service, endpoints.size());
            if (cache != null) {
                cache.save(service, list);
            }
        }
        publish(endpoints);
    }

    private void publish(List<ServiceEndpoint> endpoints) {
        if (endpoints != traffic.endpoints()) {
            traffic.replace(endpoints);
        }
        if (!endpoints.isEmpty()) {
            listeners.forEach(listener -> listener.hasEndpoints(this));
        }
        subscriptions.forEach(subscription -> subscription.offer(endpoints));
        waiting.forEach(promise -> promise.tryComplete(endpoints));
    }

    private boolean useCache() {
        EndpointCache.Cached found = cached;
        if (found == null || cacheIsObsolete || closed) {
            return false;
        }
        cached = null;
        if (!current.useCached(found.list(), found.ageMs(), System.nanoTime())) {
            return false;
        }
        LOG.warn("service {}: no agent has its endpoints; using those of {} s ago", service, found.ageMs() / 1_000);
        publish(found.list().endpoints());
        return true;
    }

    private NoEndpointsException closedException() {
        return new NoEndpointsException(service, "the resolver no longer follows " + service);
    }
}
