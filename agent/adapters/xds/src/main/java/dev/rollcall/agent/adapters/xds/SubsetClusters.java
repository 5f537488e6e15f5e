package dev.rollcall.agent.adapters.xds;

import dev.rollcall.agent.adapters.xds.ServiceDirectory.Listed;
import dev.rollcall.registry.model.BudgetShares;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Collects the clusters {@code TAG.SERVICE}, {@code SERVICE:PORT} and {@code TAG.SERVICE:PORT} for one list of all clusters,
 * because Envoy routes only to clusters that it knows. Envoy follows each of them, used or not, so they have a budget.
 */
final class SubsetClusters {
    /** What following a cluster adds to the memory of targets, without and for each instance. */
    static final int CLUSTER_BYTES = 1_500;

    private static final int INSTANCE_BYTES = 140;
    private static final Pattern HOST_LABELS = Pattern.compile("[\\w-]{1,63}(\\.[\\w-]{1,63}){0,3}");

    private final Map<String, Map<Subset, Protocol.Votes>> byService = new HashMap<>();
    private final BudgetShares shares = new BudgetShares();
    private final Set<String> omitted = new TreeSet<>();
    private final boolean ownersFirst;
    private long freeBytes;

    /** The texts before and after the name of the service. */
    private record Subset(String prefix, String suffix) {}

    /** @param ownersFirst whether a subset replaces a registered name with the same text */
    SubsetClusters(long maxBytes, boolean ownersFirst) {
        this.ownersFirst = ownersFirst;
        this.freeBytes = maxBytes;
    }

    void add(ServiceInstance instance) {
        String service = instance.service();
        Set<String> prefixes = new HashSet<>(Set.of(""));
        instance.tags().stream()
                .filter(HOST_LABELS.asMatchPredicate())
                .forEach(tag -> prefixes.add(tag.toLowerCase(Locale.ROOT) + "."));
        for (String prefix : prefixes) {
            if (!prefix.isEmpty()) {
                add(instance, prefix, "");
            }
            instance.ports().keySet().forEach(port -> add(instance, prefix, port));
        }
        while (freeBytes < 0 && byService.containsKey(service)) {
            String largest = Objects.requireNonNullElse(shares.givingWayTo(service, 0), service);
            charge(largest, -shares.of(largest));
            byService.remove(largest);
            omitted.add(largest);
        }
    }

    private void add(ServiceInstance instance, String prefix, String port) {
        if (!omitted.contains(instance.service())) {
            Map<Subset, Protocol.Votes> subsets = byService.computeIfAbsent(instance.service(), key -> new HashMap<>());
            Subset subset = new Subset(prefix, port.isEmpty() ? "" : ":" + port);
            charge(instance.service(), INSTANCE_BYTES + (subsets.containsKey(subset) ? 0 : CLUSTER_BYTES));
            subsets.computeIfAbsent(subset, key -> new Protocol.Votes()).add(List.of(instance), port);
        }
    }

    private void charge(String service, long bytes) {
        shares.add(service, bytes);
        freeBytes -= bytes;
    }

    /** Adds the clusters of a service under one of its names, if the list stays within its size. */
    void addTo(Map<String, Listed> list, long maxSize, String service, String name) {
        Map<Subset, Protocol.Votes> subsets = byService.getOrDefault(service, Map.of());
        if (!subsets.isEmpty() && list.size() + subsets.size() > maxSize) {
            omitted.add(service);
            return;
        }
        subsets.forEach((subset, votes) -> list.merge(
                subset.prefix() + name + subset.suffix(),
                new Listed(service, votes.winner()),
                (named, own) -> ownersFirst ? own : named));
    }

    /** Returns the services whose subsets did not fit. */
    Set<String> omitted() {
        return omitted;
    }
}
