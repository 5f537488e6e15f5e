package dev.rollcall.registry.table;

import org.pcollections.TreePSet;

/**
 * The valid records that a table has left out for lack of memory. Only a new list can show that none is left.
 *
 * @param count estimate of their number
 * @param services the services that they belong to, up to {@link #MAX_SERVICES}
 * @param anyService whether they belong to further services
 */
record Omissions(long count, TreePSet<String> services, boolean anyService) {
    static final Omissions NONE = new Omissions(0, TreePSet.empty(), false);
    static final int MAX_SERVICES = 1_000;

    boolean isEmpty() {
        return services.isEmpty();
    }

    boolean concern(String service) {
        return anyService || services.contains(service);
    }

    /** @param change of the number of records */
    Omissions with(String service, int change) {
        if (concern(service)) {
            return new Omissions(count + change, services, anyService);
        }
        boolean full = services.size() >= MAX_SERVICES;
        return new Omissions(count + change, full ? services : services.plus(service), full);
    }
}
