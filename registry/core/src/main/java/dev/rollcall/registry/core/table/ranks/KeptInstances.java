package dev.rollcall.registry.core.table.ranks;

import dev.rollcall.registry.core.liveness.CorrectedList;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;

/** Applies {@code ServiceRules.protectBelow}: when too many checks fail at once, their cause is probably one that all instances share. */
final class KeptInstances {
    private KeptInstances() {}

    /**
     * Returns a list in which the failing instances with an open port are {@link Evidence#kept}, if too few others pass. Instances that
     * start or drain do not count.
     */
    public static CorrectedList in(CorrectedList list) {
        int percent = list.rules().protectBelow();
        if (percent == 0) {
            return list;
        }
        long counted = list.instances().stream()
                .filter(one -> one.status() != Status.STARTING && one.status() != Status.DRAINING)
                .count();
        long passing = list.instances().stream()
                .filter(one -> one.status().getsTraffic() && isReachable(one))
                .count();
        if (100 * passing >= percent * counted) {
            return list;
        }
        return list.with(list.instances().stream()
                .map(one -> keep(one, one.liveness().portOpen() && isReachable(one)))
                .toList());
    }

    /** Returns the list as it was before {@link #in}. */
    static CorrectedList without(CorrectedList list) {
        return list.rules().protectBelow() == 0
                ? list
                : list.with(
                        list.instances().stream().map(one -> keep(one, false)).toList());
    }

    private static boolean isReachable(ServiceInstance instance) {
        return !instance.evidence().finding().hasFailed();
    }

    private static ServiceInstance keep(ServiceInstance instance, boolean kept) {
        return instance.withEvidence(instance.evidence().withKept(kept));
    }
}
