package dev.rollcall.registry.model;

import java.util.List;

/** The order in which the instances of one list get traffic. Only the best rank that has instances gets any. */
public enum Rank {
    /** Healthy as far as this agent knows. The ranks between this one and {@link #NONE} are the last resort. */
    USABLE,
    /** Would be usable, but the split gives its part 0 %. */
    WITHDRAWN,
    /** A copy from a site whose link is lost, until a probe shows that its instances have survived. */
    UNPROVEN,
    SILENT,
    REFUSED,
    /** Not an endpoint, so it never gets traffic. */
    NONE;

    public static Rank of(ServiceInstance instance, Split split) {
        Doubt doubt = instance.details().doubt();
        if (!instance.isEndpoint()) {
            return NONE;
        }
        if (doubt.reach().hasFailed()) {
            return doubt.reach() == Doubt.Reach.SILENT ? SILENT : REFUSED;
        }
        if (doubt.reason() == Doubt.Reason.LINK_LOST && doubt.reach() == Doubt.Reach.UNKNOWN) {
            return UNPROVEN;
        }
        return split.isEmpty() || split.percentOf(split.partOf(instance)) > 0 ? USABLE : WITHDRAWN;
    }

    /** Returns the best rank in a list; {@link #NONE} for an empty one. */
    public static Rank best(List<ServiceInstance> instances, Split split) {
        Rank best = NONE;
        for (int i = 0; i < instances.size() && best != USABLE; i++) {
            Rank rank = of(instances.get(i), split);
            best = rank.isBetterThan(best) ? rank : best;
        }
        return best;
    }

    public boolean isBetterThan(Rank other) {
        return compareTo(other) < 0;
    }

    /** Tells an operator why an instance gets no traffic while a better rank has instances. */
    public static String explain(ServiceInstance instance, Split split) {
        String doubt = instance.details().doubt().reason().explanation();
        Status status = instance.status();
        return switch (of(instance, split)) {
            case USABLE, WITHDRAWN -> "the split gives 0 % to " + Split.describe(split.partOf(instance));
            case UNPROVEN -> "no probe has reached it, and " + doubt;
            case SILENT -> "it does not respond to connections, and " + doubt;
            case REFUSED ->
                switch (instance.details().doubt().reach()) {
                    case REOPENED -> "it was dead for its TTL, so another program may have its address, and " + doubt;
                    case HIDDEN -> "a bridge of this host has the same subnet, and " + doubt;
                    default -> "it refuses connections, and " + doubt;
                };
            case NONE -> status.getsTraffic() ? "its address is invalid" : "it is " + status.text();
        };
    }
}
