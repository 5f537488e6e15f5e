package dev.rollcall.registry.core.table;

import java.util.LinkedHashSet;
import java.util.Set;
import org.pcollections.TreePMap;

/**
 * The services of a {@link TableModel} with their indexes. Confined to its thread.
 *
 * <p>A service that lost its last instance is kept for its index, so that readers never see the index decrease. At most
 * {@link #MAX_EMPTY_SERVICES} such services are kept. When one is evicted, its index becomes the minimum index of all unknown
 * services.
 */
final class ServiceViews {
    static final int MAX_EMPTY_SERVICES = 1_000;

    private final Set<String> empty = new LinkedHashSet<>();
    /** Shares its content with the snapshots, so that a change costs the same with one service and with 100,000. */
    private TreePMap<String, ServiceView> views = TreePMap.empty();

    private boolean whole = true;
    private long generation;
    private long index;
    private long evictedIndex;

    boolean has(String name) {
        return views.containsKey(name);
    }

    /** Includes services without instances. Later changes do not affect the result. */
    TreePMap<String, ServiceView> byName() {
        return views;
    }

    boolean holdsAll() {
        return whole;
    }

    long generation() {
        return generation;
    }

    long index() {
        return index;
    }

    long evictedIndex() {
        return evictedIndex;
    }

    /** @param revision of the list of all services */
    void holdAll(long revision) {
        // A service that was not held may have lost all instances meanwhile.
        evictedIndex = whole ? evictedIndex : Math.max(evictedIndex, revision);
        whole = true;
    }

    void holdSingly() {
        whole = false;
        empty.clear();
    }

    void put(ServiceView view) {
        views = views.plus(view.name(), view);
        index = Math.max(index, view.index());
        empty.remove(view.name());
        if (whole && !view.exists()) {
            empty.add(view.name());
        }
        if (empty.size() > MAX_EMPTY_SERVICES) {
            evict(empty.iterator().next());
        }
    }

    void evict(String name) {
        empty.remove(name);
        ServiceView evicted = views.get(name);
        views = views.minus(name);
        evictedIndex = Math.max(evictedIndex, evicted == null ? 0 : evicted.index());
    }

    /** Begins the next generation, without services. */
    void reset(long nextGeneration) {
        views = TreePMap.empty();
        empty.clear();
        generation = nextGeneration;
        index = 0;
        evictedIndex = 0;
    }
}
