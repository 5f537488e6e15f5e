package dev.rollcall.registry.model;

import io.netty.util.NetUtil;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** Decides which instances get traffic, and how much. Every API shows this result, and none changes it. */
final class Traffic {
    /** The sum of the weights under a split, so that a weight of 1,000 reads as 10 %. */
    private static final int SPLIT_TOTAL = 10_000;

    private Traffic() {}

    /**
     * Returns the instances of the best {@link Rank}, with the weights that give each part of a split its share. Parts without
     * such instances do not count.
     */
    static List<ServiceInstance> endpoints(List<ServiceInstance> instances, Split split) {
        Rank best = Rank.best(instances, split);
        if (best == Rank.NONE) {
            return List.of();
        }
        List<ServiceInstance> healthy =
                instances.stream().filter(one -> Rank.of(one, split) == best).toList();
        if (split.isEmpty()) {
            return healthy;
        }
        List<ServiceInstance> used = healthy.stream()
                .filter(one -> split.percentOf(split.partOf(one)) > 0)
                .toList();
        Map<String, Long> partWeights =
                used.stream().collect(Collectors.groupingBy(split::partOf, Collectors.summingLong(Traffic::weightOf)));
        if (partWeights.size() < 2) {
            return used.isEmpty() ? healthy : used;
        }
        double percents =
                partWeights.keySet().stream().mapToInt(split::percentOf).sum();
        double[] shares = new double[used.size()];
        for (int i = 0; i < shares.length; i++) {
            String part = split.partOf(used.get(i));
            long partWeight = Objects.requireNonNull(partWeights.get(part));
            shares[i] = split.percentOf(part) / percents * weightOf(used.get(i)) / partWeight;
        }
        return weighted(used, shares);
    }

    /** The total grows until rounding changes the smallest weight by half a percent, or the largest one reaches its limit. */
    private static List<ServiceInstance> weighted(List<ServiceInstance> endpoints, double[] shares) {
        DoubleSummaryStatistics range = Arrays.stream(shares).summaryStatistics();
        double total = Math.min(Math.max(SPLIT_TOTAL, 100 / range.getMin()), ServiceLimits.MAX_WEIGHT / range.getMax());
        List<ServiceInstance> weighted = new ArrayList<>(shares.length);
        for (int i = 0; i < shares.length; i++) {
            ServiceInstance endpoint = endpoints.get(i);
            InstanceDetails details = endpoint.details();
            if (details.attributes().weights() != null) {
                details = details.withAttributes(details.attributes().withWeights(null));
            }
            int weight = (int) Math.max(1, Math.round(shares[i] * total));
            weighted.add(endpoint.toBuilder().weight(weight).details(details).build());
        }
        return List.copyOf(weighted);
    }

    /** Returns the share of an instance relative to the others of its service, up to 65535; 0 if it is no endpoint. */
    static int weightOf(ServiceInstance instance) {
        // Records can have an invalid IPv6 address, which gateways reject.
        boolean reachable = instance.address().indexOf(':') < 0 || NetUtil.isValidIpV6Address(instance.address());
        if (!reachable
                || !(instance.status().getsTraffic() || instance.evidence().kept())) {
            return 0;
        }
        StatusWeights weights = instance.details().attributes().weights();
        if (instance.status() != Status.WARNING || weights == null || weights.warning() == weights.passing()) {
            return Math.max(1, instance.weight());
        }
        int warning = StatusWeights.toWeight(weights.warning());
        // Stored form: in a record of 0.2.0, the weights by status are not limited to an override.
        return instance.details().override().weight() == 0 ? warning : Math.min(warning, instance.weight());
    }
}
