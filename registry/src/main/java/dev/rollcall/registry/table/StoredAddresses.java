package dev.rollcall.registry.table;

import dev.rollcall.registry.model.Instance;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The stored instances of all services by {@code host:port}. Confined to one thread. */
final class StoredAddresses {
    /** Nearly every list has one element, for which an immutable list is the smallest. */
    private final Map<String, List<Instance>> instances = new HashMap<>();

    List<Instance> at(String hostPort) {
        return instances.getOrDefault(hostPort, List.of());
    }

    void add(Instance instance) {
        instances.merge(
                instance.hostPort(),
                List.of(instance),
                (before, added) ->
                        Stream.concat(before.stream(), added.stream()).toList());
    }

    void remove(Instance instance) {
        instances.computeIfPresent(instance.hostPort(), (address, before) -> {
            List<Instance> others = before.stream()
                    .filter(other -> !other.id().equals(instance.id())
                            || !other.service().equals(instance.service()))
                    .toList();
            return others.isEmpty() ? null : others;
        });
    }

    void clear() {
        instances.clear();
    }
}
