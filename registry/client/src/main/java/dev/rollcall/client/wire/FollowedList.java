package dev.rollcall.client.wire;

import dev.rollcall.client.syntax.PlainText;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The endpoint list of one target, with the event stream that updates it. The last list remains while no agent responds. If there is none
 * yet, the one in the cache is used.
 *
 * <p>Thread-safe. Changes of the state are confined to the loop of the streams.
 */
public final class FollowedList<T> implements EventStream.Listener {
    final String target;
    private final Settings settings;
    private final EndpointFactory<T> factory;
    private final Consumer<Listing<T>> listener;
    private final EventStream stream;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final CurrentEndpoints<T> current = new CurrentEndpoints<>(System.nanoTime());
    private final KnownList<T> known;

    private @Nullable Listing<T> published;
    private EndpointCache.@Nullable Cached<T> cached;

    /** Whether the wait for an agent's list is over, so that the cached one may be used. */
    private boolean cacheIsDue;

    /** Whether an agent has sent endpoints or a list that is up to date, or the target is no longer followed. */
    private boolean cacheIsObsolete;

    /** Why the last attempt has failed; null while an agent sends lists. */
    private volatile @Nullable String problem;

    /** What the lists of a client share. */
    public record Settings(
            EventStream.Agents agents, @Nullable EndpointCache cache, System.Logger log) {}

    /** @param listener receives the first list and each different one, on the loop */
    public FollowedList(String target, Settings settings, EndpointFactory<T> factory, Consumer<Listing<T>> listener) {
        this.target = target;
        this.settings = settings;
        this.factory = factory;
        this.listener = listener;
        this.stream = new EventStream(settings.agents, target, this);
        // Agents that have just restarted register their services again within this time.
        this.known = new KnownList<>(false, settings.agents.firstListTimeout().multipliedBy(2), this::after);
    }

    /** Reads the cache and opens the stream. */
    public void start() {
        if (settings.cache != null) {
            var unused = settings.cache.load(target, factory).thenAcceptAsync(this::loaded, settings.agents.loop());
            after(settings.agents.firstListTimeout().dividedBy(5), this::useCache);
        }
        stream.start();
    }

    /** Returns why the last attempt has failed; null while an agent sends lists. */
    public @Nullable String problem() {
        return problem;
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

    @Override
    public void list(String json, int agent) {
        received(EndpointList.parse(target, json, factory), agent);
        if (problem != null) {
            problem = null;
            log(Level.INFO, "receiving endpoint lists again");
        }
    }

    private void received(EndpointList<T> list, int agent) {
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

    @Override
    public void failed(String reason) {
        // An outage gets one warning. An agent that responds again, but with an error, gets another one.
        String before = problem;
        boolean isNew = before == null || (reason.contains(": status ") && !before.contains(": status "));
        log(isNew ? Level.WARNING : Level.DEBUG, reason + "; keeping the last endpoints, and retrying");
        problem = reason;
        disconnected();
    }

    private void disconnected() {
        known.distrust();
        current.disconnected(System.nanoTime());
    }

    /** Ends the stream. The file of an evicted target is deleted, because callers can ask for any number of targets. */
    public void close(boolean evicted) {
        if (closed.getAndSet(true)) {
            return;
        }
        stream.close();
        settings.agents.loop().execute(() -> {
            cacheIsObsolete = true;
            disconnected();
            if (evicted
                    && settings.cache != null
                    && published != null
                    && !published.items().isEmpty()) {
                settings.cache.save(target, EndpointList.parse(target, "{}", factory));
            }
        });
    }

    private void use(EndpointList<T> list) {
        current.replace(list, System.nanoTime());
        // The empty first list of an agent without a connection to the store must not delete the file.
        cacheIsObsolete |= !list.stale() || !list.isEmpty();
        if (settings.cache != null && cacheIsObsolete && !list.listing().equals(published)) {
            settings.cache.save(target, list);
        }
        publish();
    }

    private void publish() {
        Listing<T> listing = Objects.requireNonNull(current.get());
        if (!listing.equals(published)) {
            published = listing;
            log(Level.DEBUG, listing.items().size() + " endpoints");
            listener.accept(listing);
        }
    }

    /** Returns the list in use, which is the same object until a change; null if there is none. */
    public @Nullable Listing<T> get() {
        return current.get();
    }

    private void loaded(Optional<EndpointCache.Cached<T>> found) {
        cached = found.orElse(null);
        if (cacheIsDue) {
            useCache();
        }
    }

    private boolean useCache() {
        EndpointCache.Cached<T> found = cached;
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
        var unused = settings.agents.loop().schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void log(Level level, String text) {
        settings.log.log(level, "service " + PlainText.escape(target) + ": " + text);
    }
}
