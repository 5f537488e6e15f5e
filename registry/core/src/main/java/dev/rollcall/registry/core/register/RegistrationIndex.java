package dev.rollcall.registry.local;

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
    private final Map<String, List<Registration>> byName = new HashMap<>();
    private final Map<Registration, Set<String>> names = new HashMap<>();

    RegistrationIndex(Function<ServiceDefinition, Set<String>> naming) {
        this.naming = naming;
    }

    List<Registration> find(String name) {
        return byName.getOrDefault(name, List.of());
    }

    /** Adds a registration, or applies a change of its definition. */
    void put(Registration registration) {
        remove(registration);
        Set<String> current = naming.apply(registration.definition());
        names.put(registration, current);
        current.forEach(
                name -> byName.computeIfAbsent(name, key -> new ArrayList<>(1)).add(registration));
    }

    void remove(Registration registration) {
        for (String name : names.getOrDefault(registration, Set.of())) {
            byName.computeIfPresent(name, (key, found) -> found.remove(registration) && found.isEmpty() ? null : found);
        }
        names.remove(registration);
    }
}
