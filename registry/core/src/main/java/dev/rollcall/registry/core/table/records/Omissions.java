package dev.rollcall.registry.core.table.records;

import org.jspecify.annotations.Nullable;
import org.pcollections.TreePSet;

/**
 * The valid records that a table has left out for lack of memory. Only a new list can show that none is left.
 *
 * @param count estimate of their number
 * @param services the services that they belong to, up to {@link #MAX_SERVICES} in a table of all services
 * @param furtherPrefix common prefix of the further services that they belong to; null if all are named
 */
public record Omissions(
        long count, TreePSet<String> services, @Nullable String furtherPrefix) {
    public static final Omissions NONE = new Omissions(0, TreePSet.empty(), null);
    public static final int MAX_SERVICES = 1_000;

    public boolean isEmpty() {
        return services.isEmpty();
    }

    public boolean concern(String service) {
        return (furtherPrefix != null && service.startsWith(furtherPrefix)) || services.contains(service);
    }

    /** Returns the omissions of the other services. All have to be named. */
    Omissions without(String service) {
        TreePSet<String> others = services.minus(service);
        return others.isEmpty() ? NONE : new Omissions(count * others.size() / services.size(), others, null);
    }

    /**
     * @param change of the number of records
     * @param maxServices limit of the named services
     */
    Omissions with(String service, long change, int maxServices) {
        if (concern(service)) {
            return new Omissions(count + change, services, furtherPrefix);
        }
        if (services.size() < maxServices) {
            return new Omissions(count + change, services.plus(service), null);
        }
        String prefix = furtherPrefix == null ? service : furtherPrefix;
        while (!service.startsWith(prefix)) {
            prefix = prefix.substring(0, prefix.length() - 1);
        }
        return new Omissions(count + change, services, prefix);
    }
}
