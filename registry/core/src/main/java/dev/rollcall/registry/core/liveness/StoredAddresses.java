package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.model.ServiceInstance;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/** The stored instances of all services by host and port. Confined to one thread. */
final class StoredAddresses {
    private static final Comparator<ServiceInstance> BY_ADDRESS =
            Comparator.comparing(ServiceInstance::address).thenComparingInt(ServiceInstance::port);

    /** Takes a third of the memory of a map from {@code host:port}. */
    private final TreeSet<ServiceInstance> instances =
            new TreeSet<>(BY_ADDRESS.thenComparing(ServiceInstance::service).thenComparing(ServiceInstance::id));

    /**
     * Returns stored instances with the host and port of this one.
     *
     * @param limit their maximum number before and after it, in the order of services and ids
     */
    List<ServiceInstance> at(ServiceInstance instance, int limit) {
        List<ServiceInstance> found = new ArrayList<>();
        for (Iterable<ServiceInstance> side :
                List.of(instances.headSet(instance, false).descendingSet(), instances.tailSet(instance, true))) {
            int end = found.size() + limit;
            for (ServiceInstance other : side) {
                if (found.size() == end || BY_ADDRESS.compare(other, instance) != 0) {
                    break;
                }
                found.add(other);
            }
        }
        return found;
    }

    /** Whether an instance with this name is stored at this address. */
    boolean contains(ServiceInstance instance) {
        return instances.contains(instance);
    }

    void add(ServiceInstance instance) {
        instances.remove(instance);
        instances.add(instance);
    }

    void remove(ServiceInstance instance) {
        instances.remove(instance);
    }

    void clear() {
        instances.clear();
    }
}
