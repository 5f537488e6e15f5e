package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.ext.web.RoutingContext;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The content of {@code /v1/catalog/services} for a request that selects instances. Gateways repeat such a query after each change, so
 * the results of the last few are kept for each service. Thread-safe.
 */
final class MatchingTags {
    private static final int MAX_QUERIES = 4;

    private final Map<String, SoftReference<PerService<List<Map.Entry<String, SortedSet<String>>>>>> byQuery =
            new LinkedHashMap<>();

    /** Returns the tags of the services of these instances, in the order of the services. */
    static List<Map.Entry<String, SortedSet<String>>> of(Stream<ServiceEntry> entries) {
        Map<String, List<ServiceInstance>> byService = entries.map(ServiceEntry::instance)
                .collect(Collectors.groupingBy(ServiceInstance::service, LinkedHashMap::new, Collectors.toList()));
        return byService.values().stream()
                .flatMap(instances -> ServiceTags.of(instances).entrySet().stream())
                .toList();
    }

    /** @param query is equal for all requests with the same test and site */
    List<Map.Entry<String, SortedSet<String>>> of(
            String query, RoutingContext context, CatalogView all, Predicate<ServiceEntry> selected) {
        // The servers have no records, and change without a new list.
        Map<Boolean, List<ServiceView>> ofServers = all.services().services().stream()
                .collect(Collectors.partitioningBy(view -> view.name().equals(Nodes.SERVICE)));
        CatalogView servers = all.with(ofServers.getOrDefault(true, List.of()));
        var tags = new ArrayList<>(of(servers.entries(context).filter(selected)));
        resultsOf(query)
                .of(
                        ofServers.getOrDefault(false, List.of()),
                        view -> of(all.entriesOf(context, view).filter(selected)))
                .forEach(tags::addAll);
        return tags;
    }

    private synchronized PerService<List<Map.Entry<String, SortedSet<String>>>> resultsOf(String query) {
        var known = byQuery.remove(query);
        var results = known == null ? null : known.get();
        if (results == null) {
            results = new PerService<>();
        }
        byQuery.put(query, new SoftReference<>(results));
        if (byQuery.size() > MAX_QUERIES) {
            byQuery.remove(byQuery.keySet().iterator().next());
        }
        return results;
    }
}
