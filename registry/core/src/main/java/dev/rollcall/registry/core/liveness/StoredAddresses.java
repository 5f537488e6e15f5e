package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.model.Instance;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/** The stored instances of all services by host and port. Confined to one thread. */
final class StoredAddresses {
    private static final Comparator<Instance> BY_ADDRESS =
            Comparator.comparing(Instance::address).thenComparingInt(Instance::port);

    /** Takes a third of the memory of a map from {@code host:port}. */
    private final TreeSet<Instance> instances =
            new TreeSet<>(BY_ADDRESS.thenComparing(Instance::service).thenComparing(Instance::id));

    /**
     * Returns stored instances with the host and port of this one.
     *
     * @param limit their maximum number before and after it, in the order of services and ids
     */
    List<Instance> at(Instance instance, int limit) {
        List<Instance> found = new ArrayList<>();
        for (Iterable<Instance> side :
                List.of(instances.headSet(instance, false).descendingSet(), instances.tailSet(instance, true))) {
            int end = found.size() + limit;
            for (Instance other : side) {
                if (found.size() == end || BY_ADDRESS.compare(other, instance) != 0) {
                    break;
                }
                found.add(other);
            }
        }
        return found;
    }

    /** Whether an instance with this name is stored at this address. */
    boolean contains(Instance instance) {
        return instances.contains(instance);
    }

    void add(Instance instance) {
        instances.remove(instance);
        instances.add(instance);
    }

    void remove(Instance instance) {
        instances.remove(instance);
    }

    void clear() {
        instances.clear();
    }
}
