package dev.rollcall.registry.table;

import dev.rollcall.registry.model.Instance;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** The stored instances of all services by {@code host:port}. Confined to one thread. */
final class StoredAddresses {
    private static final Comparator<Instance> BY_KEY =
            Comparator.comparing(Instance::service).thenComparing(Instance::id);

    /** Nearly every address has one instance, for which an immutable list is the smallest. Several are in a sorted set. */
    private final Map<String, Collection<Instance>> instances = new HashMap<>();

    Collection<Instance> at(String hostPort) {
        return instances.getOrDefault(hostPort, List.of());
    }

    void add(Instance instance) {
        instances.merge(instance.hostPort(), List.of(instance), (before, added) -> {
            Collection<Instance> all = changeable(before);
            all.addAll(added);
            return all;
        });
    }

    void remove(Instance instance) {
        instances.computeIfPresent(instance.hostPort(), (address, before) -> {
            Collection<Instance> others = changeable(before);
            others.remove(instance);
            return others.isEmpty() ? null : others;
        });
    }

    private static Collection<Instance> changeable(Collection<Instance> some) {
        if (some instanceof TreeSet) {
            return some;
        }
        Collection<Instance> set = new TreeSet<>(BY_KEY);
        set.addAll(some);
        return set;
    }

    void clear() {
        instances.clear();
    }
}
