package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.model.ServiceInstance;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A copy of the instances of one service, sorted by id, that is being changed. A change moves references, and reads few instances. */
public final class SortedInstances {
    private final List<ServiceInstance> all;

    public SortedInstances(List<ServiceInstance> sorted) {
        all = new ArrayList<>(sorted);
    }

    /** Returns null if a sorted list lacks this id. */
    public static @Nullable ServiceInstance find(List<ServiceInstance> sorted, String id) {
        int at = indexOf(sorted, id);
        return at >= 0 ? sorted.get(at) : null;
    }

    private static int indexOf(List<ServiceInstance> sorted, String id) {
        return Collections.binarySearch(sorted, id, (one, other) -> idOf(one).compareTo(idOf(other)));
    }

    private static String idOf(Object instanceOrId) {
        return instanceOrId instanceof ServiceInstance instance ? instance.id() : (String) instanceOrId;
    }

    /** Adds an instance, or replaces the one with its id. */
    public void put(ServiceInstance instance) {
        int at = indexOf(all, instance.id());
        if (at >= 0) {
            all.set(at, instance);
        } else {
            all.add(-at - 1, instance);
        }
    }

    /** Returns the removed instance; null if there is none. */
    @Nullable
    ServiceInstance remove(String id) {
        int at = indexOf(all, id);
        return at >= 0 ? all.remove(at) : null;
    }

    ServiceInstance last() {
        return all.get(all.size() - 1);
    }

    public List<ServiceInstance> toList() {
        return List.copyOf(all);
    }
}
