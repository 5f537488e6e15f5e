package dev.rollcall.agent.consul.http;

import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.table.ServiceView;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Shows the split and the ranks of a service in the entries that a request has selected. */
final class SplitEntries {
    /** The largest weight that HAProxy accepts, to which templates pass Consul's weights. */
    private static final double PREFERRED_MAX = 256;

    /** Rounding a smaller weight would distort its share, so this outranks {@link #PREFERRED_MAX}. */
    private static final double PREFERRED_MIN = 20;

    private SplitEntries() {}

    /** @param selected is read twice, so that the entries need not be in memory together */
    static Stream<ServiceEntry> of(ServiceView view, Supplier<Stream<ServiceEntry>> selected) {
        if (view.rules().split().isEmpty()
                && view.instances().stream()
                        .allMatch(one -> one.details().doubt().isConfirmed())) {
            return selected.get();
        }
        List<Instance> endpoints = view.rules()
                .endpointsOf(selected.get().map(ServiceEntry::instance).toList());
        boolean onePart =
                endpoints.stream().map(view.rules().split()::partOf).distinct().count() == 1;
        Map<String, Integer> weights =
                endpoints.stream().collect(Collectors.toMap(Instance::id, Instance::effectiveWeight));
        IntSummaryStatistics range =
                endpoints.stream().mapToInt(Instance::effectiveWeight).summaryStatistics();
        double scale = Math.min(1, Math.max(PREFERRED_MAX / range.getMax(), PREFERRED_MIN / range.getMin()));
        return selected.get().map(entry -> {
            int weight = weights.getOrDefault(entry.instance().id(), 0);
            boolean unchanged = !entry.instance().isEndpoint() || (onePart && weight > 0);
            return unchanged ? entry : entry.withShare((int) Math.round(weight * scale));
        });
    }
}
