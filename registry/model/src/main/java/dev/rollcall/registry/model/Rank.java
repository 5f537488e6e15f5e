package dev.rollcall.registry.model;

import java.util.List;

/** The order in which the instances of one list get traffic. Only the best rank that has instances gets any. */
public enum Rank {
    /** Healthy as far as this agent knows. The ranks between this one and {@link #NONE} are the last resort. */
    USABLE,
    /** Would be usable, but the split gives its part 0 %. */
    WITHDRAWN,
    /** Only a probe could show that it has survived: a copy from a lost link before its probe, or one with no more than an open port. */
    UNPROVEN,
    SILENT,
    REFUSED,
    /** Not an endpoint, so it never gets traffic. */
    NONE;

    public static Rank of(ServiceInstance instance, Split split) {
        Evidence evidence = instance.evidence();
        if (!instance.isEndpoint()) {
            return NONE;
        }
        if (evidence.finding().hasFailed()) {
            return evidence.finding() == Evidence.Finding.SILENT ? SILENT : REFUSED;
        }
        boolean unprobed =
                evidence.reason() == Evidence.Reason.LINK_LOST && evidence.finding() == Evidence.Finding.UNKNOWN;
        if (unprobed || evidence.restsOnOpenPort()) {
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
        String why = instance.evidence().reason().explanation();
        Status status = instance.status();
        return switch (of(instance, split)) {
            case USABLE, WITHDRAWN -> "the split gives 0 % to " + Split.describe(split.partOf(instance));
            case UNPROVEN ->
                switch (instance.evidence().finding()) {
                    case INTERCEPTED -> "a proxy accepts all connections of this agent, and " + why;
                    case SPARED -> "it speaks a protocol in which a probe is a failed login, and " + why;
                    default -> "no probe has reached it, and " + why;
                };
            case SILENT -> "it does not respond to connections, and " + why;
            case REFUSED ->
                switch (instance.evidence().finding()) {
                    case REOPENED -> "it was dead for its TTL, so another program may have its address, and " + why;
                    case HIDDEN -> "a bridge of this host has the same subnet, and " + why;
                    default -> "it refuses connections, and " + why;
                };
            case NONE -> status.getsTraffic() ? "its address is invalid" : "it is " + status.text();
        };
    }
}
