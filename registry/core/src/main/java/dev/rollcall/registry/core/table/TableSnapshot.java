package dev.rollcall.registry.core.table;

import dev.rollcall.registry.core.table.records.Omissions;
import dev.rollcall.registry.core.table.records.StoredLists;
import java.lang.ref.SoftReference;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.pcollections.TreePMap;

/** Immutable content of the endpoint table at one revision. */
public final class TableSnapshot {

    final Map<SnapshotIndex<?>, SoftReference<?>> indexes = new ConcurrentHashMap<>();

    private final Lookup.Version version;
    private final boolean whole;

    /** The highest index of the evicted services without instances. */
    private final long evictedIndex;
    /** Persistent: copying all services for each registration would dominate the processor time. */
    private final TreePMap<String, ServiceView> views;

    private final Omissions omissions;
    private final Consumer<String> onProtectedLookup;

    /** @param onProtectedLookup called with the name of a protected service when it is looked up, on any thread */
    TableSnapshot(ServiceViews current, long revision, Omissions omissions, Consumer<String> onProtectedLookup) {
        this.version = new Lookup.Version(current.generation(), revision, current.index());
        this.whole = current.holdsAll();
        this.omissions = omissions;
        this.evictedIndex = current.evictedIndex();
        this.views = current.byName();
        this.onProtectedLookup = onProtectedLookup;
    }

    /** Returns the store revision of this snapshot. */
    public long revision() {
        return version.revision();
    }

    /** Returns the index of the last change of any service. */
    public long index() {
        return version.index();
    }

    /** Returns generation, revision and index. */
    public Lookup.Version version() {
        return version;
    }

    /** Whether it has all services of the store. Otherwise it has those that are used; see {@link EndpointTable#onDemand}. */
    public boolean holdsAll() {
        return whole;
    }

    /** Whether it tells the instances of a service, or that there are none. */
    public boolean holds(String service) {
        return whole || views.containsKey(service);
    }

    /** Returns the services in memory that have no endpoints, also no suspects. */
    public List<String> withoutEndpoints() {
        return views.values().stream()
                .filter(view -> view.endpoints().isEmpty() && !view.name().equals(StoredLists.DIRECTORY))
                .map(ServiceView::name)
                .toList();
    }

    /** Returns the number of services with instances, or of those that are held singly. */
    int heldServices() {
        return whole ? services().size() : views.size() - (views.containsKey(StoredLists.DIRECTORY) ? 1 : 0);
    }

    /** Returns a service; without instances if it is unknown, deregistered or not held. */
    public ServiceView service(String name) {
        ServiceView view = view(name);
        if (view.isProtected()) {
            onProtectedLookup.accept(name);
        }
        return view;
    }

    /** Like {@link #service}, but does not count as a lookup. */
    ServiceView view(String name) {
        ServiceView view = views.get(name);
        return view == null ? ServiceView.of(name, evictedIndex, List.of()) : view;
    }

    /** Returns a service as the result of a lookup. */
    Lookup.Found find(String name) {
        return new Lookup.Found(service(name), version, isIncomplete(name));
    }

    /** Returns the services that have instances or fail over, sorted by name. */
    public List<ServiceView> services() {
        return views.values().stream().filter(ServiceView::exists).toList();
    }

    /** Returns the services that have a rule of failover of their own, or that fail over now. */
    public List<ServiceView> withFailover() {
        return views.values().stream()
                .filter(view ->
                        view.rules().failover() != null || !view.failover().isEmpty())
                .toList();
    }

    /** Returns the services that have rules, with or without instances, sorted by name. */
    public List<ServiceView> withRules() {
        return views.values().stream()
                .filter(view -> !view.rules().isEmpty() && !view.name().equals(StoredLists.DIRECTORY))
                .toList();
    }

    /** Returns the number of services with suspects. */
    public long protectedServices() {
        return views.values().stream().filter(ServiceView::isProtected).count();
    }

    /** Returns how many failing instances get traffic under a rule. */
    public long keptInstances() {
        return views().stream().mapToLong(ServiceView::kept).sum();
    }

    /** Returns the number of suspects of all services. */
    public long suspects() {
        return views.values().stream().mapToLong(ServiceView::suspects).sum();
    }

    /** Whether instances are missing, because the table has reached its limit in bytes. */
    public boolean isIncomplete() {
        return !omissions.isEmpty();
    }

    /** Whether instances of a service may be missing. */
    public boolean isIncomplete(String service) {
        return omissions.concern(service);
    }

    /** Returns an estimate of the number of missing instances; 0 only if the snapshot is complete. */
    public long omittedInstances() {
        return isIncomplete() ? Math.max(1, omissions.count()) : 0;
    }

    /** Returns the first services of which instances are missing. */
    public List<String> incompleteServices() {
        return List.copyOf(omissions.services());
    }

    /** Includes services that have lately lost their last instance. */
    Set<String> names() {
        return views.keySet();
    }

    Collection<ServiceView> views() {
        return views.values();
    }
}
