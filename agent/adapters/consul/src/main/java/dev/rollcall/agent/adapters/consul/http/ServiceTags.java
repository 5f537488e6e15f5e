package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.query.PerService;
import dev.rollcall.agent.discovery.catalog.Selection;
import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.json.Json;
import io.vertx.ext.web.RoutingContext;
import java.lang.ref.SoftReference;
import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The content of {@code /v1/catalog/services}: the tags of each service. Its index increases only if names or tags
 * change, so that changes of health do not wake the clients that watch it. Keeps only fingerprints. Thread-safe.
 */
final class ServiceTags {
    private final PerService<Long> fingerprints = new PerService<>();
    /** Weak, so that instances that the table has dropped are not kept until the next request. */
    private WeakReference<Selection> seen = new WeakReference<>(null);

    private Content content = new Content(0, 0);

    /** @param index table index of the last change */
    record Content(long index, long fingerprint) {}

    /** Returns the names and tags of a service. Its instances can have names that differ in case. */
    static SortedMap<String, SortedSet<String>> of(List<ServiceInstance> instances) {
        SortedMap<String, SortedSet<String>> tags = new TreeMap<>();
        for (ServiceInstance instance : instances) {
            tags.computeIfAbsent(instance.registeredName(), ignored -> new TreeSet<>())
                    .addAll(Attributes.of(instance.details().attributes()).tags(instance));
        }
        return tags;
    }

    /** Returns the same object for all snapshots with the same names and tags. */
    synchronized Content of(Selection snapshot) {
        if (seen.refersTo(snapshot)) {
            return content;
        }
        long sum = fingerprints.of(snapshot.services(), ServiceTags::fingerprint).stream()
                .mapToLong(Long::longValue)
                .sum();
        seen = new WeakReference<>(snapshot);
        if (sum != content.fingerprint() || snapshot.index() < content.index()) {
            content = new Content(snapshot.index(), sum);
        }
        return content;
    }

    private static long fingerprint(ServiceView view) {
        long sum = 0;
        for (Map.Entry<String, SortedSet<String>> service :
                of(view.routed().instances()).entrySet()) {
            sum += hash(Json.encode(service.getKey()));
            for (String tag : service.getValue()) {
                sum += hash(Json.encode(service.getKey()) + tag);
            }
        }
        return sum;
    }

    static long hash(String text) {
        return UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).getMostSignificantBits();
    }

    /**
     * The content for a request that selects instances. Gateways repeat such a query after each change, so
     * the results of the last few are kept for each service. Thread-safe.
     */
    static final class Matching {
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
}
