package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.liveness.CorrectedList;
import dev.rollcall.registry.core.liveness.Corrections;
import dev.rollcall.registry.core.liveness.MassLossProtection;
import dev.rollcall.registry.core.liveness.UnconfirmedRecords;
import dev.rollcall.registry.core.table.records.ListListener;
import dev.rollcall.registry.core.table.records.Omissions;
import dev.rollcall.registry.core.table.records.StoredLists;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Runs the lists of a table through its three stages, gives the results their indexes, and publishes them as snapshots. Confined to one
 * thread, except for the methods that say otherwise.
 */
final class TableModel implements ListListener {
    /** A service counts as used for this time after a lookup. */
    static final long LOOKUP_MEMORY_MS = 60_000;

    final StoredLists lists = new StoredLists();
    final Corrections corrections;

    private final ServiceViews views = new ServiceViews();
    private final LongSupplier clockMs;

    /** When each service with suspects was last looked up. */
    private final Map<String, Long> lookups = new ConcurrentHashMap<>();

    /** Runs before the first list of a single service is published, if it has no endpoints. */
    Consumer<String> onFirstList = service -> {};

    private Ranking ranking = ServiceView::ranked;
    private volatile StoredLists.Usage usage = new StoredLists.Usage(0, 0, 0, null);
    private volatile TableSnapshot snapshot = new TableSnapshot(views, 0, Omissions.NONE, name -> {});

    /** Ranks a corrected list, together with those of other sites. */
    interface Ranking {
        ServiceView of(String service, long index, CorrectedList list);
    }

    /** @param clockMs monotonic clock */
    TableModel(MassLossProtection protection, LongSupplier clockMs) {
        this.clockMs = clockMs;
        this.corrections = new Corrections(lists, protection, clockMs);
        lists.connect(corrections, this);
    }

    void rankWith(Ranking withSites) {
        ranking = withSites;
    }

    /** Thread-safe. */
    TableSnapshot snapshot() {
        return snapshot;
    }

    /** Thread-safe. */
    StoredLists.Usage usage() {
        return usage;
    }

    /** Whether a service with suspects was looked up within the last minute. */
    boolean isLookedUp(String service) {
        Long lastMs = lookups.get(service);
        return lastMs != null && clockMs.getAsLong() - lastMs < LOOKUP_MEMORY_MS;
    }

    @Override
    public void restored(long revision) {
        views.reset(lists.generation());
        if (!lists.holdsAll()) {
            snapshot.names().forEach(service -> put(viewOf(service, revision)));
            publish();
        }
    }

    @Override
    public Set<String> listedAll(Map<String, Long> lastWrites) {
        boolean restored = lists.generation() != snapshot.version().generation();
        long minIndex = restored ? 1 : nextIndex();
        views.holdAll(restored ? 0 : lists.revision());
        corrections.takeChanged();
        Set<String> services = lists.services();
        services.addAll(snapshot.names());
        services.removeIf(
                service -> !replace(service, lastWrites.getOrDefault(service, 0L), lists.revision(), minIndex));
        publish();
        return services;
    }

    @Override
    public Set<String> listed(String service, long lastWrite, long revision, Set<String> alsoChanged) {
        Set<String> others = new HashSet<>(alsoChanged);
        others.addAll(corrections.takeChanged());
        others.remove(service);
        boolean known = views.has(service);
        // The revisions of earlier deletions are unknown, so a first list has its own revision as its index.
        long index = known ? lastWrite : Math.max(revision, views.evictedIndex() + 1);
        boolean replaced = replace(service, index, revision, known ? nextIndex() : 0);
        if (!known
                && views.byName()
                        .getOrDefault(service, snapshot.view(service))
                        .endpoints()
                        .isEmpty()) {
            onFirstList.accept(service);
        }
        Set<String> changed = changed(others, Map.of());
        if (replaced || !known) {
            changed.add(service);
        }
        return changed;
    }

    /** Returns whether the view of a listed service has changed. */
    private boolean replace(String service, long lastWrite, long revision, long minIndex) {
        ServiceView before = snapshot.view(service);
        ServiceView next = viewOf(service, before.index());
        boolean known = views.has(service);
        boolean sameContent = before.instances().equals(next.instances())
                && before.rules().equals(next.rules())
                && next.failsOverLike(before);
        long index = Math.max(lastWrite, known ? before.index() : 0);
        if (known && !sameContent && index == before.index()) {
            // An instance was deleted while the watch was down. The revision of the deletion is unknown, but it is not
            // higher than that of this list.
            index = revision;
        }
        if (known ? !sameContent : !next.instances().isEmpty()) {
            index = Math.max(index, minIndex);
        }
        put(next.at(index));
        return !sameContent || index != before.index();
    }

    @Override
    public Set<String> changed(Set<String> services, Map<String, Long> lastWrites) {
        Set<String> changed = new HashSet<>(services);
        changed.addAll(corrections.takeChanged());
        long minIndex = nextIndex();
        changed.forEach(service -> put(viewOf(service, Math.max(lastWrites.getOrDefault(service, 0L), minIndex))));
        publish();
        return changed;
    }

    @Override
    public void holdsSingly() {
        views.holdSingly();
        lists.services().stream()
                .filter(service -> !views.has(service))
                .forEach(service -> put(snapshot.view(service)));
        views.byName().keySet().stream()
                .filter(service -> !lists.holds(service))
                .forEach(this::evict);
        publish();
    }

    @Override
    public void dropped(String service) {
        evict(service);
        publish();
    }

    private void evict(String service) {
        corrections.forget(service);
        lookups.remove(service);
        views.evict(service);
    }

    /** Applies changes of the suspects that no record has caused, and returns their services. */
    Set<String> applyProtection() {
        Set<String> services = corrections.takeChanged();
        return services.isEmpty() ? services : changed(services, Map.of());
    }

    /**
     * Ranks services again after a change of their corrections or of their copies, and returns those whose lists differ. A difference
     * without an effect on the traffic keeps the index, so that it ends no blocking query.
     *
     * @param standbyChanged receives the services of which only the standby may have changed
     */
    Set<String> refresh(Collection<String> services, Set<String> standbyChanged) {
        Set<String> changed = new HashSet<>();
        long index = nextIndex();
        for (String service : services) {
            ServiceView before = snapshot.view(service);
            ServiceView next = snapshot.holds(service) ? viewOf(service, before.index()) : before;
            if (!next.failsOverLike(before)
                    || !UnconfirmedRecords.haveSameEffect(before.instances(), next.instances())) {
                put(next.at(index));
                changed.add(service);
            } else if (!next.instances().equals(before.instances())) {
                put(next);
                changed.add(service);
            } else if (!next.reserve().equals(before.reserve())) {
                put(next);
                standbyChanged.add(service);
            }
        }
        if (!changed.isEmpty() || !standbyChanged.isEmpty()) {
            publish();
        }
        return changed;
    }

    private ServiceView viewOf(String service, long index) {
        return ranking.of(service, index, corrections.listOf(service));
    }

    private void put(ServiceView view) {
        if (lookups.containsKey(view.name()) && !view.isProtected()) {
            lookups.remove(view.name());
        }
        views.put(view);
    }

    /**
     * Returns the lowest index of the next change. Clients may hold any revision up to the published one as their index, and the
     * removal of a suspect does not increase the revision.
     */
    private long nextIndex() {
        return Math.max(views.index(), snapshot.revision()) + 1;
    }

    private void publish() {
        usage = lists.usage().plus(corrections.keptBytes());
        snapshot = new TableSnapshot(
                views, lists.revision(), lists.omissions(), service -> lookups.put(service, clockMs.getAsLong()));
    }
}
