package dev.rollcall.client;

import dev.rollcall.client.syntax.TargetText;
import dev.rollcall.client.wire.EndpointCache;
import dev.rollcall.client.wire.EventStream;
import dev.rollcall.client.wire.FollowedList;
import dev.rollcall.client.wire.HttpAgent;
import dev.rollcall.client.wire.ListFeed;
import dev.rollcall.client.wire.Listing;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The lists that a client follows: a limited number of targets, and the names of all services. Thread-safe. */
final class TargetFeeds {
    /** A suspended agent still accepts connections. After this time without a response, the next one is asked. */
    private static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(2);

    final List<Runnable> observers = new CopyOnWriteArrayList<>();
    private final int maxTargets;
    private final Executor workers;
    private final List<HttpAgent> sources;
    private final EventStream.Agents agents;
    private final FollowedList.Settings settings;
    private final ListFeed<String> namesFeed;
    private final Latest<String> names;
    private final @Nullable ScheduledFuture<?> touching;

    // Changed under the lock of this.
    private final Map<String, TargetFeed> feeds = new ConcurrentHashMap<>();
    private boolean followsNames;
    private boolean closed;

    TargetFeeds(RollcallBuilder options, Executor workers) {
        Duration firstList = options.firstListTimeout;
        Duration timeout = options.agents.size() > 1 ? FAILOVER_TIMEOUT : firstList.plus(FAILOVER_TIMEOUT);
        var directory = options.cacheDirectory;
        EndpointCache cache = directory == null ? null : new EndpointCache(directory, options.cacheMaxAge, options.log);
        this.maxTargets = options.maxTargets;
        this.workers = workers;
        this.sources = options.agents.stream()
                .map(agent -> options.connect(agent, timeout))
                .toList();
        this.agents = new EventStream.Agents(sources, firstList, options.silenceTimeout, options.maxBackoff);
        this.settings = new FollowedList.Settings(agents, cache, options.log);
        this.names = new Latest<>(workers);
        this.namesFeed = new ListFeed<>(
                agents,
                EventStream.SERVICES,
                ListFeed.names().andThen(Listing::new),
                false,
                firstList.multipliedBy(2),
                this::namesChanged);
        this.touching = cache == null ? null : keepFresh(cache);
    }

    private ScheduledFuture<?> keepFresh(EndpointCache cache) {
        Runnable touch = () -> cache.touch(feeds.values().stream().map(feed -> feed.list));
        return agents.loop().scheduleWithFixedDelay(touch, 0, cache.touchPeriodMs(), TimeUnit.MILLISECONDS);
    }

    synchronized Subscription subscribe(String target, String zone, Consumer<List<Endpoint>> callback) {
        TargetFeed feed = follow(target);
        Runnable end = feed.latest.listen(callback, failure -> callbackFailed("service " + target, failure));
        return new Subscription(feed, zone, () -> unsubscribe(feed, end));
    }

    private synchronized void unsubscribe(TargetFeed feed, Runnable end) {
        end.run();
        if (!feed.latest.hasListeners() && feed.lookupNanos == null && feeds.remove(feed.target, feed)) {
            feed.close(false);
        }
    }

    synchronized CompletableFuture<List<Endpoint>> lookup(String target) {
        return follow(target).lookup();
    }

    synchronized CompletableFuture<Listing<Endpoint>> listing(String target) {
        TargetFeed feed = follow(target);
        return feed.lookup().thenApply(first -> feed.listing());
    }

    private TargetFeed follow(String text) {
        Instance.require(!text.isBlank(), "the service name is empty");
        requireOpen();
        String target = TargetText.key(text);
        if (feeds.size() >= maxTargets && !feeds.containsKey(target)) {
            evictFor(target);
        }
        return feeds.computeIfAbsent(
                target, key -> new TargetFeed(key, settings, workers, () -> observers.forEach(Runnable::run)));
    }

    /** Targets without endpoints go first, so that lookups of names that do not exist displace no service. */
    private void evictFor(String wanted) {
        TargetFeed unused = feeds.values().stream()
                .filter(feed -> !feed.latest.hasListeners())
                .min(Comparator.comparing(TargetFeed::hasEndpoints).thenComparing(feed -> feed.lookupNanos))
                .orElseThrow(() -> new NoEndpointsException(
                        wanted, "cannot follow " + wanted + ": already following " + maxTargets + " services"));
        feeds.remove(unused.target);
        unused.close(true);
    }

    CompletableFuture<List<String>> services() {
        return followNames().await(agents, () -> {
            String reason = Objects.requireNonNullElse(namesFeed.problem(), "no response in time");
            return new NoEndpointsException("", "no agent sent the names of the services: " + reason);
        });
    }

    void onServicesChanged(Runnable callback) {
        followNames().listen(list -> callback.run(), failure -> callbackFailed("list of services", failure));
    }

    private synchronized Latest<String> followNames() {
        requireOpen();
        if (!followsNames) {
            followsNames = true;
            namesFeed.start();
        }
        return names;
    }

    private void namesChanged() {
        Listing<String> list = namesFeed.get();
        if (list != null && !list.items().equals(names.get())) {
            names.set(list.items());
            observers.forEach(Runnable::run);
        }
    }

    private void callbackFailed(String what, Throwable failure) {
        settings.log().log(Level.WARNING, what + ": a subscriber has failed; it gets the next list", failure);
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the client is closed");
        }
    }

    /** Ends the streams, and waits until the cache is written. */
    synchronized void close() {
        closed = true;
        feeds.values().forEach(feed -> feed.close(false));
        feeds.clear();
        namesFeed.close();
        names.close(new NoEndpointsException("", "the client is closed"));
        agents.loop().execute(() -> sources.forEach(HttpAgent::close));
        if (touching != null && settings.cache() != null) {
            touching.cancel(false);
            settings.cache().written().join();
        }
    }
}
