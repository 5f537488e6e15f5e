package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Lets the instances of a large table share equal parts: those of their host, and their tags, metadata and checks. The pause of a full
 * collection grows with the number of objects, and these are most of them. Confined to one thread.
 *
 * <p>A part replaces any other with the same slot, so sharing needs no objects of its own. No budget relies on it. The slots hold only
 * parts of instances that are in the table.
 */
final class SharedParts {
    /** A smaller table causes no long pause. */
    static final int MIN_INSTANCES = 4_096;

    private @Nullable Object[] slots = {};
    private int instances;

    /** Returns an equal part of an instance in the table, or the given one. */
    @SuppressWarnings("unchecked") // equal parts have the same type
    <T> T share(T part) {
        Object known = slots.length == 0 ? null : slots[slotOf(part)];
        return known != null && known.equals(part) && keysOf(known).equals(keysOf(part)) ? (T) known : part;
    }

    /** Equal maps can differ in their order, which responses show. */
    private static List<?> keysOf(Object part) {
        if (part instanceof InstanceDetails details) {
            return keysOf(details.attributes());
        }
        if (part instanceof ServiceAttributes attributes) {
            return keysOf(attributes.ports());
        }
        return part instanceof Map<?, ?> map ? List.copyOf(map.keySet()) : List.of();
    }

    void add(ServiceInstance instance) {
        count(1);
        partsOf(instance).forEach(part -> slots[slotOf(part)] = part);
    }

    void remove(ServiceInstance instance) {
        count(-1);
        partsOf(instance).forEach(part -> slots[slotOf(part)] = null);
    }

    private void count(int change) {
        instances += change;
        if (instances > Math.max(MIN_INSTANCES, slots.length) || instances < slots.length / 8) {
            slots = new Object[instances > MIN_INSTANCES ? 4 * instances + 1 : 0];
        }
    }

    private List<Object> partsOf(ServiceInstance one) {
        InstanceDetails details = one.details();
        return slots.length == 0
                ? List.of()
                : List.of(
                        one.agent(),
                        one.address(),
                        one.tags(),
                        one.meta(),
                        details,
                        details.checks(),
                        details.attributes());
    }

    private int slotOf(Object part) {
        return Math.floorMod(part.hashCode(), slots.length);
    }
}
