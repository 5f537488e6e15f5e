package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.SmallWeights;
import dev.rollcall.registry.model.WarmUp;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Shows the split, the warm-ups and the ranks of a service in the entries that a request has selected. */
final class SplitEntries {
    /** The smallest weight of a split that has no {@link SmallWeights}. Rounding a smaller one would distort its share. */
    private static final double MIN_LARGE_WEIGHT = 20;

    private SplitEntries() {}

    /** @param selected is read twice, so that the entries need not be in memory together */
    static Stream<ServiceEntry> of(ServiceView view, Supplier<Stream<ServiceEntry>> selected) {
        if (view.rules().split().isEmpty()
                && view.instances().stream().noneMatch(WarmUp::reduces)
                && view.instances().stream().allMatch(one -> one.evidence().isConfirmed())) {
            return selected.get();
        }
        List<ServiceInstance> endpoints = view.rules()
                .endpointsOf(selected.get().map(ServiceEntry::instance).toList());
        List<String> parts =
                endpoints.stream().map(view.rules().split()::partOf).toList();
        // Consul's units are too coarse for the shares of a split and for the steps of a warm-up.
        boolean divided =
                parts.stream().distinct().count() > 1 || endpoints.stream().anyMatch(WarmUp::reduces);
        int[] shares =
                endpoints.stream().mapToInt(ServiceInstance::effectiveWeight).toArray();
        int[] shown = divided ? scaled(shares, parts) : shares;
        Map<String, Integer> weights = new HashMap<>();
        for (int at = 0; at < shown.length; at++) {
            weights.put(endpoints.get(at).id(), shown[at]);
        }
        return selected.get().map(entry -> {
            int weight = weights.getOrDefault(entry.instance().id(), 0);
            boolean unchanged = !entry.instance().isEndpoint() || (!divided && weight > 0);
            return unchanged ? entry : entry.withShare(weight);
        });
    }

    private static int[] scaled(int[] weights, List<String> parts) {
        int[] small = SmallWeights.of(weights, parts);
        if (small != null) {
            return small;
        }
        double scale =
                Math.min(1, MIN_LARGE_WEIGHT / Arrays.stream(weights).min().orElseThrow());
        return Arrays.stream(weights).map(one -> (int) Math.round(one * scale)).toArray();
    }
}
