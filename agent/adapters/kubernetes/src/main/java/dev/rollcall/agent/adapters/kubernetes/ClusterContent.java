package dev.rollcall.agent.adapters.kubernetes;

import dev.rollcall.registry.model.KeyBudget;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.discovery.v1.EndpointSlice;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Joins Services and slices, and drops those that do not concern the sync. At the limit, the slices of the largest namespace give
 * way. Not thread-safe.
 */
final class ClusterContent {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterContent.class);

    private final SyncOptions options;
    private final KeyBudget budget;
    private final SortedMap<String, Watched> services = new TreeMap<>();

    /** The Service of each slice that is held, by its {@link #budgetKey}. */
    private final Map<String, String> owners = new HashMap<>();

    private final Map<String, Watched> changes = new HashMap<>();
    private String identity = "";
    private boolean warned;

    ClusterContent(SyncOptions options) {
        this.options = options;
        this.budget = new KeyBudget(options.maxEndpoints());
    }

    /** Returns the id of the Service of the API server, which is as old as the cluster; empty if its namespace is not watched. */
    String identity() {
        return identity;
    }

    /** Whether a new list could bring back slices that were left out. */
    boolean hasSpaceAgain() {
        return budget.hasSpaceAgain();
    }

    /** Returns what has changed since the last call, by {@link KubeService#key}. */
    Map<String, Watched> takeChanges() {
        Map<String, Watched> taken = Map.copyOf(changes);
        changes.clear();
        return taken;
    }

    /**
     * Applies a Service, and returns whether its slices have to be read, because they were dropped so far.
     *
     * @param earlier has its previous version
     */
    boolean apply(Service given, boolean deleted, ClusterContent earlier) {
        ObjectMeta meta = given.getMetadata();
        Watched before = get(meta.getNamespace(), meta.getName());
        KubeService service = deleted
                ? KubeService.absent(meta.getNamespace(), meta.getName())
                : earlier.get(meta.getNamespace(), meta.getName()).service().updated(given, options.direction());
        if (service.key().equals("default/kubernetes")) {
            identity = meta.getUid();
        }
        if (before.isEmpty() && !new Watched(service, Map.of()).isEmpty() && !hasRoomFor(service)) {
            return false;
        }
        if (!service.equals(before.service())) {
            set(new Watched(service, before.slices()));
            before.slices().values().forEach(held -> put(service, held.slice()));
        }
        return service.needsSlices() && !before.service().needsSlices();
    }

    /** Half of the room is kept for namespaces that have few Services. */
    private boolean hasRoomFor(KubeService service) {
        int limit = options.maxEndpoints() / 2;
        Map<String, Watched> ofNamespace = services.subMap(service.namespace() + "/", service.namespace() + "0");
        boolean fits = services.size() < limit / 2 || (services.size() < limit && ofNamespace.size() < limit / 10);
        if (!fits && !warned) {
            warned = true;
            LOG.warn("Service {} and further ones are not synced: give the sync more memory", service.key());
        }
        return fits;
    }

    void apply(EndpointSlice given, boolean deleted) {
        ObjectMeta meta = given.getMetadata();
        // Its label may have named another Service before.
        remove(budgetKey(meta.getNamespace(), meta.getName()));
        if (!deleted) {
            String owner = meta.getLabels().getOrDefault(Slice.SERVICE_LABEL, "");
            put(get(meta.getNamespace(), owner).service(), Slice.of(given));
        }
    }

    private void put(KubeService service, Slice slice) {
        String key = budgetKey(service.namespace(), slice.name());
        if (!service.needsSlices() && !slice.manager().equals(options.manager())) {
            remove(key);
            return;
        }
        owners.put(key, service.name());
        replace(key, old -> SliceInstances.of(slice, service, options.cluster()));
        // Each record repeats the tags and the ports.
        List<String> tags = service.asked().tags();
        int items = slice.ports().size() + tags.size() + String.join("", tags).length() / 64;
        for (String evicted : budget.put(key, slice.size() * (1 + items / 16))) {
            replace(evicted, old -> SliceInstances.of(old.slice().omit(), service, options.cluster()));
        }
    }

    private void remove(String key) {
        if (owners.containsKey(key)) {
            replace(key, old -> null);
            owners.remove(key);
            budget.remove(key);
        }
    }

    private void replace(String key, Function<SliceInstances, @Nullable SliceInstances> change) {
        String[] parts = key.split("/", 4);
        Watched before = get(parts[2], Objects.requireNonNull(owners.get(key)));
        Map<String, SliceInstances> slices = new TreeMap<>(before.slices());
        slices.compute(parts[3], (name, old) -> change.apply(old));
        set(new Watched(before.service(), slices));
    }

    private Watched get(String namespace, String name) {
        KubeService absent = KubeService.absent(namespace, name);
        return services.getOrDefault(absent.key(), new Watched(absent, Map.of()));
    }

    private void set(Watched watched) {
        String key = watched.service().key();
        Watched before = watched.isEmpty() ? services.remove(key) : services.put(key, watched);
        if (before != null || !watched.isEmpty()) {
            changes.put(key, watched);
        }
    }

    /** The budget takes the third part for the owner. */
    private static String budgetKey(String namespace, String slice) {
        return "kubernetes/slices/" + namespace + "/" + slice;
    }
}
