package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.model.KeyBudget;
import dev.rollcall.registry.model.ServiceRules;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** The rules of the services in a table, within a limit in bytes. They outlast the last instance of their service. Confined to one thread. */
final class TableRules {
    private static final long MIN_BYTES = 256 << 10;

    private final Map<String, ServiceRules> byService = new HashMap<>();
    private final KeyBudget budget;
    private final RecordReader records;

    TableRules(long tableBytes, RecordReader records) {
        this.budget = new KeyBudget(Math.max(MIN_BYTES, tableBytes / 16));
        this.records = records;
    }

    ServiceRules of(String service) {
        return byService.getOrDefault(service, ServiceRules.NONE);
    }

    /** Sets the rules of a service. Returns the services whose rules are left out to make space. */
    List<String> put(String service, ServiceRules rules) {
        if (rules.isEmpty()) {
            byService.remove(service);
            budget.remove(ServiceRules.key(service));
            return List.of();
        }
        byService.put(service, rules);
        List<String> evicted = new ArrayList<>();
        for (String key : budget.put(ServiceRules.key(service), rules.heapBytes())) {
            String other = Objects.requireNonNull(ServiceRules.serviceOf(key));
            byService.remove(other);
            evicted.add(other);
            records.ignoreRules(other, "the rules of all services exceed the memory of this agent");
        }
        return evicted;
    }

    Set<String> services() {
        return byService.keySet();
    }
}
