package dev.rollcall.client;

import dev.rollcall.net.text.PlainText;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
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
    private final Consumer<List<Endpoint>> listener;
    private final CurrentEndpoints current = new CurrentEndpoints(System.nanoTime());

    private @Nullable List<Endpoint> published;
    private EndpointCache.@Nullable Cached cached;

    /** Whether the wait for an agent's list is over, so that the cached one may be used. */
    private boolean cacheIsDue;

    /** Whether an agent has sent a list that is up to date, or the target is no longer followed. */
    private boolean cacheIsObsolete;

    /** The last list of the stream, while it waits for its confirmation. */
    private @Nullable EndpointList doubtful;

    /** The number of such waits. Only the timer of the last one may confirm the list. */
    private long doubts;

    /** What the lists of a client share. */
    public record Settings(
            Executor loop,
            Duration firstListTimeout,
            @Nullable EndpointCache cache,
            System.Logger log) {}

    /** @param listener receives the first list and each different one, on the loop */
    public FollowedList(String target, Settings settings, Consumer<List<Endpoint>> listener) {
        this.target = target;
        this.settings = settings;
        this.listener = listener;
    }

    /** Reads the cache. */
    public void start() {
        if (settings.cache != null) {
            var unused = settings.cache.load(target).thenAcceptAsync(this::loaded, settings.loop);
            after(settings.firstListTimeout.toMillis() / 5, this::useCache);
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

    /** Handles a list of an agent, and throws if it is invalid. */
    public void received(String json) {
        EndpointList list = EndpointList.parse(target, json);
        if (list.isEmpty() && list.stale() && useCache()) {
            return;
        }
        boolean waiting = doubtful != null;
        doubtful = null;
        switch (current.offer(list, System.nanoTime())) {
            case REPLACED -> replaced(list);
            case DOUBTFUL -> {
                doubtful = list;
                if (!waiting) {
                    confirmLater();
                }
            }
            case KEPT -> log(Level.DEBUG, "ignoring a stale list with index " + list.index());
        }
    }

    /** Handles the end of the stream. */
    public void disconnected() {
        doubtful = null;
        current.disconnected(System.nanoTime());
    }

    /** Ends the changes. The file of an evicted target is deleted, because callers can ask for any number of targets. */
    public void close(boolean evicted) {
        cacheIsObsolete = true;
        disconnected();
        if (evicted && settings.cache != null && published != null && !published.isEmpty()) {
            settings.cache.save(target, EndpointList.parse(target, "{}"));
        }
    }

    /** Agents that have just restarted register their services again within this time. */
    private void confirmLater() {
        long doubt = ++doubts;
        long delayMs = 2 * settings.firstListTimeout.toMillis();
        log(Level.WARNING, "a new agent has no endpoints; keeping the last ones for " + delayMs + " ms");
        after(delayMs, () -> {
            EndpointList confirmed = doubtful;
            if (confirmed != null && doubt == doubts) {
                doubtful = null;
                current.replace(confirmed, System.nanoTime());
                replaced(confirmed);
            }
        });
    }

    private void replaced(EndpointList list) {
        cacheIsObsolete |= !list.stale();
        // An agent without a connection to the store must not delete the file.
        if (settings.cache != null && current.get() != published && !(list.stale() && list.isEmpty())) {
            settings.cache.save(target, list);
        }
        publish();
    }

    private void publish() {
        List<Endpoint> endpoints = Objects.requireNonNull(current.get());
        if (endpoints != published) {
            published = endpoints;
            log(Level.DEBUG, endpoints.size() + " endpoints");
            listener.accept(endpoints);
        }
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
        log(Level.WARNING, "no agent has its endpoints; using those of " + found.ageMs() / 1_000 + " s ago");
        publish();
        return true;
    }

    private void after(long delayMs, Runnable task) {
        CompletableFuture.delayedExecutor(delayMs, TimeUnit.MILLISECONDS, settings.loop)
                .execute(task);
    }

    void log(Level level, String text) {
        settings.log.log(level, "service " + PlainText.escape(target) + ": " + text);
    }
}
