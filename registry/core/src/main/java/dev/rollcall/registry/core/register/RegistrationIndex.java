package dev.rollcall.registry.core.register;

import dev.rollcall.registry.model.ServiceDefinition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** Finds registrations by names that derive from their definitions. Confined to its loop. */
final class RegistrationIndex {
    private final Function<ServiceDefinition, Set<String>> naming;
    private final Map<String, List<OwnedInstance>> byName = new HashMap<>();
    private final Map<OwnedInstance, Set<String>> names = new HashMap<>();

    RegistrationIndex(Function<ServiceDefinition, Set<String>> naming) {
        this.naming = naming;
    }

    List<OwnedInstance> find(String name) {
        return byName.getOrDefault(name, List.of());
    }

    /** Adds a registration, or applies a change of its definition. */
    void put(OwnedInstance registration) {
        remove(registration);
        Set<String> current = naming.apply(registration.definition());
        names.put(registration, current);
        current.forEach(
                name -> byName.computeIfAbsent(name, key -> new ArrayList<>(1)).add(registration));
    }

    void remove(OwnedInstance registration) {
        for (String name : names.getOrDefault(registration, Set.of())) {
            byName.computeIfPresent(name, (key, found) -> found.remove(registration) && found.isEmpty() ? null : found);
        }
        names.remove(registration);
    }
}
