package dev.rollcall.registry.core.imports.keys;

import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.table.records.RecordReader.InstanceName;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.KeyBudget;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The addresses of the instances that are not adopted, by service. Confined to its loop. */
final class RegisteredAddresses {
    private static final int ENTRY_BYTES = 300;

    private final Map<String, Map<String, List<String>>> services = new HashMap<>();
    private final KeyBudget budget;

    /** @param maxBytes above it, instances of the largest service are left out */
    RegisteredAddresses(long maxBytes) {
        this.budget = new KeyBudget(maxBytes);
    }

    /** Returns the service whose addresses a change of a record has changed; null for none. */
    @Nullable
    String apply(Change change) {
        String key = change.pair().key();
        InstanceName name = InstanceName.of(key);
        if (name == null) {
            return null;
        }
        ServiceInstance instance = change.deleted()
                ? null
                : InstanceRecord.decodeOrNull(key, change.pair().value());
        if (instance == null) {
            return remove(key) ? name.service() : null;
        }
        List<String> addresses = instance.hostPorts().toList();
        List<String> before = services.computeIfAbsent(name.service(), first -> new HashMap<>())
                .put(name.id(), addresses);
        budget.put(key, ENTRY_BYTES + Footprint.of(addresses.toArray(String[]::new)))
                .forEach(this::remove);
        return addresses.equals(before) ? null : name.service();
    }

    private boolean remove(String key) {
        InstanceName name = Objects.requireNonNull(InstanceName.of(key));
        Map<String, List<String>> instances = services.get(name.service());
        boolean removed = instances != null && instances.remove(name.id()) != null;
        services.remove(name.service(), Map.of());
        budget.remove(key);
        return removed;
    }

    /** Returns the ids by {@code host:port}. */
    Map<String, String> of(String service) {
        Map<String, String> ids = new HashMap<>();
        services.getOrDefault(service, Map.of())
                .forEach((id, addresses) -> addresses.forEach(address -> ids.put(address, id)));
        return ids;
    }
}
