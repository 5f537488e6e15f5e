package dev.rollcall.client;

import dev.rollcall.client.wire.KnownList;
import dev.rollcall.client.wire.Listing;
import dev.rollcall.common.text.PlainText;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The endpoint list of one target, whichever transport updates it. The last list remains while no agent responds. If there is none yet,
 * the one in the cache is used.
 *
 * <p>The state may be read from any thread; changes are confined to the loop.
 */
@API(status = API.Status.INTERNAL)
public final class FollowedList {
    final String target;
    private final Settings settings;
    private final Consumer<Listing<Endpoint>> listener;
    private final CurrentEndpoints current = new CurrentEndpoints(System.nanoTime());
    private final KnownList<Endpoint> known;

    private @Nullable Listing<Endpoint> published;
    private EndpointCache.@Nullable Cached cached;

    /** Whether the wait for an agent's list is over, so that the cached one may be used. */
    private boolean cacheIsDue;

    /** Whether an agent has sent endpoints or a list that is up to date, or the target is no longer followed. */
    private boolean cacheIsObsolete;

    /** What the lists of a client share. */
    public record Settings(
            Executor loop,
            Duration firstListTimeout,
            @Nullable EndpointCache cache,
            System.Logger log) {}

    /** @param listener receives the first list and each different one, on the loop */
    public FollowedList(String target, Settings settings, Consumer<Listing<Endpoint>> listener) {
        this.target = target;
        this.settings = settings;
        this.listener = listener;
        // Agents that have just restarted register their services again within this time.
        this.known = new KnownList<>(false, settings.firstListTimeout.multipliedBy(2), this::after);
    }

    /** Reads the cache. */
    public void start() {
        if (settings.cache != null) {
            var unused = settings.cache.load(target).thenAcceptAsync(this::loaded, settings.loop);
            after(settings.firstListTimeout.dividedBy(5), this::useCache);
        }
    }

    /** Whether the list is from the cache. */
    public boolean isCached() {
        return current.isCached();
    }

    /** Returns for how long the list may have been outdated; 0 while an agent keeps it up to date. */
    public long ageMs() {
        return current.ageMs(System.nanoTime());
    }

    boolean isLive() {
        return current.get() != null && ageMs() == 0;
    }

    /** Handles a list of the agent with this position, and throws if it is invalid. */
    public void received(String json, int agent) {
        EndpointList list = EndpointList.parse(target, json);
        if (list.isEmpty() && list.stale() && useCache()) {
            return;
        }
        if (list.reset()) {
            known.distrust();
        }
        var offer = new KnownList.Offer<>(list.listing().items(), list.index(), list.stale(), agent, () -> use(list));
        KnownList.Outcome outcome = known.offer(offer);
        if (outcome == KnownList.Outcome.DELAYED) {
            String has = list.isEmpty() ? "no endpoints" : "older endpoints";
            log(Level.WARNING, "a new agent has " + has + "; keeping the last ones unless that lasts");
        } else if (outcome == KnownList.Outcome.IGNORED) {
            log(Level.DEBUG, "ignoring a stale list with index " + list.index());
        }
    }

    /** Handles the end of the stream. */
    public void disconnected() {
        known.distrust();
        current.disconnected(System.nanoTime());
    }

    /** Ends the changes. The file of an evicted target is deleted, because callers can ask for any number of targets. */
    public void close(boolean evicted) {
        cacheIsObsolete = true;
        disconnected();
        if (evicted
                && settings.cache != null
                && published != null
                && !published.items().isEmpty()) {
            settings.cache.save(target, EndpointList.parse(target, "{}"));
        }
    }

    private void use(EndpointList list) {
        current.replace(list, System.nanoTime());
        // The empty first list of an agent without a connection to the store must not delete the file.
        cacheIsObsolete |= !list.stale() || !list.isEmpty();
        if (settings.cache != null && cacheIsObsolete && !list.listing().equals(published)) {
            settings.cache.save(target, list);
        }
        publish();
    }

    private void publish() {
        Listing<Endpoint> listing = Objects.requireNonNull(current.get());
        if (!listing.equals(published)) {
            published = listing;
            log(Level.DEBUG, listing.items().size() + " endpoints");
            listener.accept(listing);
        }
    }

    /** Returns the list in use, which is the same object until a change; null if there is none. */
    @Nullable
    Listing<Endpoint> get() {
        return current.get();
    }

    private void loaded(Optional<EndpointCache.Cached> found) {
        cached = found.orElse(null);
        if (cacheIsDue) {
            useCache();
        }
    }

    private boolean useCache() {
        EndpointCache.Cached found = cached;
        cacheIsDue = true;
        cached = null;
        if (found == null || cacheIsObsolete || !current.useCached(found.list(), found.ageMs(), System.nanoTime())) {
            return false;
        }
        known.inherit(found.list().listing().items(), found.list().index());
        log(Level.WARNING, "no agent has its endpoints; using those of " + found.ageMs() / 1_000 + " s ago");
        publish();
        return true;
    }

    private void after(Duration delay, Runnable task) {
        CompletableFuture.delayedExecutor(delay.toMillis(), TimeUnit.MILLISECONDS, settings.loop)
                .execute(task);
    }

    void log(Level level, String text) {
        settings.log.log(level, "service " + PlainText.escape(target) + ": " + text);
    }
}
