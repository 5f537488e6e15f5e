package dev.rollcall.registry.table;

import org.pcollections.TreePSet;

/**
 * The valid records that a table has left out for lack of memory. Only a new list can show that none is left.
 *
 * @param count estimate of their number
 * @param services the services that they belong to, up to {@link #MAX_SERVICES} in a table of all services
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

    /** Returns the omissions of the other services. All have to be named. */
    Omissions without(String service) {
        TreePSet<String> others = services.minus(service);
        return others.isEmpty() ? NONE : new Omissions(count * others.size() / services.size(), others, false);
    }

    /**
     * @param change of the number of records
     * @param maxServices limit of the named services
     */
    Omissions with(String service, long change, int maxServices) {
        if (concern(service)) {
            return new Omissions(count + change, services, anyService);
        }
        boolean full = services.size() >= maxServices;
        return new Omissions(count + change, full ? services : services.plus(service), full);
    }
}
