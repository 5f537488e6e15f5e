package dev.rollcall.registry.core.table.ranks;

import dev.rollcall.registry.core.liveness.CorrectedList;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.Split;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Joins the lists of a service at several sites. */
public final class SiteMerge {
    private SiteMerge() {}

    /**
     * Adds the instances of other sites, under another id if theirs is taken. The local split applies to all. Without one, the split
     * of each site divides its own part.
     */
    public static CorrectedList of(CorrectedList local, List<CorrectedList> others) {
        Map<String, ServiceInstance> byId = new TreeMap<>();
        local.instances().forEach(instance -> byId.put(instance.id(), instance));
        ServiceRules rules = local.rules();
        boolean replaced = rules.split().isEmpty()
                && others.size() == 1
                && local.instances().stream().noneMatch(ServiceInstance::isEndpoint);
        Split split = (replaced ? others.get(0).rules() : rules).split();
        for (CorrectedList other : others) {
            for (ServiceInstance copy : split.isEmpty() ? withSharesAsWeights(other) : other.instances()) {
                ServiceInstance added = copy;
                while (byId.putIfAbsent(added.id(), added) != null) {
                    added = SiteCopy.renamed(added);
                }
            }
        }
        return new CorrectedList(List.copyOf(byId.values()), rules.withSplit(split, rules.user()));
    }

    /** The sum of the weights stays, so that the split does not change the share of the whole list beside others. */
    private static List<ServiceInstance> withSharesAsWeights(CorrectedList list) {
        List<ServiceInstance> instances = list.instances();
        if (list.rules().split().isEmpty()) {
            return instances;
        }
        List<ServiceInstance> endpoints = list.rules().endpointsOf(instances);
        double own = weightOf(instances.stream().filter(ServiceInstance::isEndpoint));
        double scale = Math.min(1, own / weightOf(endpoints.stream()));
        Stream<ServiceInstance> scaled = endpoints.stream()
                .map(one -> one.toBuilder()
                        .weight((int) Math.max(1, Math.round(one.weight() * scale)))
                        .build());
        return Stream.concat(scaled, instances.stream().filter(one -> !one.isEndpoint()))
                .toList();
    }

    private static double weightOf(Stream<ServiceInstance> some) {
        return some.mapToDouble(ServiceInstance::effectiveWeight).sum();
    }
}
