package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.model.LinkState;
import dev.rollcall.registry.model.SiteDirectory;
import io.vertx.core.Future;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Answers for the site of one name, or for all sites. A subscription follows the name when sites are added and removed. */
final class SiteLookup implements Lookup {
    private static final int MAX_KEPT = 256;

    private final Sites sites;
    private final EndpointTable local;
    private final String name;
    /** The lists of all sites by service. Readers share an encoded list only if they get the same object. */
    private final Map<String, SoftReference<Found>> merged = new ConcurrentHashMap<>();

    SiteLookup(Sites sites, String name) {
        this.sites = sites;
        this.local = sites.local;
        this.name = name;
    }

    /** Returns the sites that the name stands for. The empty text is this site, which comes first. */
    private List<String> parts() {
        SiteDirectory directory = directory();
        if (name.equals(SiteDirectory.ALL)) {
            return Stream.concat(Stream.of(""), directory.links().keySet().stream())
                    .toList();
        }
        return directory.knows(name) ? List.of(directory.isOwn(name) ? "" : name) : List.of();
    }

    @Override
    public Future<Found> find(String service) {
        return inspect(service).onSuccess(found -> {
            local.noteUse(found.view());
            parts().forEach(site -> sites.noteUse(site, found.view()));
        });
    }

    @Override
    public Future<Found> inspect(String service) {
        if (local.version() == null) {
            return local.awaitStart().compose(started -> inspect(service));
        }
        List<Future<Found>> lists = parts().stream()
                .map(site -> site.isEmpty() ? local.inspect(service) : copies(site, service))
                .toList();
        return Future.all(lists).map(all -> merge(service, all.list()));
    }

    private Future<Found> copies(String site, String service) {
        return sites.table(site).compose(table -> table.inspect(service)).map(found -> {
            LinkState link = sites.link(site);
            // A new link must not make the lists of all sites unavailable.
            boolean lacks = link != null
                    && link.mayLack(service)
                    && (site.equals(name) || !link.incomplete().isEmpty());
            return new Found(found.view(), found.version(), found.incomplete() || lacks);
        });
    }

    /** The tables get their changes in any order, so only the sum of their indexes increases with each. */
    private Found merge(String service, List<Found> lists) {
        long generation = (sites.generation() << Integer.SIZE)
                + lists.stream().mapToLong(one -> one.version().generation()).sum();
        long index = 1 + lists.stream().mapToLong(one -> one.view().index()).sum();
        Version version = new Version(generation, 0, index);
        if (!name.equals(SiteDirectory.ALL)) {
            return lists.isEmpty() ? new Found(ServiceView.of(service, 0, List.of()), version, false) : lists.get(0);
        }
        SoftReference<Found> kept = merged.get(service);
        Found found = kept == null ? null : kept.get();
        boolean incomplete = lists.stream().anyMatch(Found::incomplete);
        if (found == null || !found.version().equals(version) || found.incomplete() != incomplete) {
            List<ServiceView> others = lists.stream().skip(1).map(Found::view).toList();
            found = new Found(lists.get(0).view().plus(others, index), version, incomplete);
            if (merged.size() >= MAX_KEPT) {
                merged.clear();
            }
            merged.put(service, new SoftReference<>(found));
        }
        return found;
    }

    @Override
    public TableSubscription subscribe(String service, EndpointListener listener) {
        return observe(service, (view, reset) -> {
            local.noteUse(view);
            listener.changed(view, reset);
        });
    }

    @Override
    public TableSubscription observe(String service, EndpointListener listener) {
        Subscriber subscriber = new Subscriber(sites.loop.callersLoop()::run, listener);
        List<TableSubscription> subscriptions = new ArrayList<>();
        Runnable follow = () -> resubscribe(service, subscriber, subscriptions);
        sites.loop.run(() -> {
            sites.listeners.add(follow);
            follow.run();
        });
        return () -> {
            subscriber.close();
            sites.loop.run(() -> {
                sites.listeners.remove(follow);
                subscriptions.forEach(TableSubscription::close);
            });
        };
    }

    /** Subscribes to the tables that the name stands for, on their loop. */
    private void resubscribe(String service, Subscriber subscriber, List<TableSubscription> subscriptions) {
        subscriptions.forEach(TableSubscription::close);
        subscriptions.clear();
        // An unknown site has its empty list as soon as the local table is ready.
        for (String site : parts().isEmpty() ? List.of("") : parts()) {
            EndpointTable table = Objects.requireNonNullElse(sites.open(site), local);
            subscriptions.add(table.observe(service, (view, reset) -> offer(service, subscriber, reset)));
        }
    }

    /** While one list is being loaded the others can change, so they are read again. */
    private void offer(String service, Subscriber subscriber, boolean reset) {
        Future<Found> found = inspect(service);
        if (found.succeeded()) {
            subscriber.offer(found.result().view(), reset);
        } else if (!found.isComplete()) {
            found.onSuccess(loaded -> {
                Future<Found> again = inspect(service);
                subscriber.offer((again.succeeded() ? again.result() : loaded).view(), true);
            });
        }
    }

    private long lagMs() {
        return parts().stream().mapToLong(sites::ageMs).max().orElse(0);
    }

    @Override
    public long ageMs() {
        return Math.max(local.ageMs(), lagMs());
    }

    @Override
    public Freshness freshness() {
        Freshness own = local.freshness();
        return own == Freshness.CURRENT && lagMs() > 0 ? Freshness.INTERRUPTED : own;
    }

    @Override
    public @Nullable Version version() {
        return local.version();
    }

    @Override
    public Future<Void> confirm() {
        return local.confirm();
    }

    @Override
    public Lookup site(String other) {
        return other.isEmpty() ? this : local.site(other);
    }

    @Override
    public SiteDirectory directory() {
        return local.directory();
    }
}
