package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.Selection;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.table.InstancePages;
import dev.rollcall.registry.model.ServiceRules;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Lists the services that have rules and that a request may read. A rule outlives the instances, and applies to the next ones. */
record RuledServices(Catalog catalog, ApiRequest request) {
    record Listing(ListBody<?> body, boolean incomplete) {}

    Future<Listing> read() {
        return catalog.withRules().compose(all -> all.paged() ? fromStore(all) : fromTable(all));
    }

    private Future<Listing> fromTable(Selection all) {
        return all.readable(request).map(some -> new Listing(ResponseBodies.services(some), some.incomplete()));
    }

    /** The entries have no numbers of instances, which this agent does not hold. */
    private Future<Listing> fromStore(Selection all) {
        return catalog.scans()
                .read(request, pages -> collect(pages.all(), new TreeMap<>()))
                .compose(found -> ReadScope.of(request).filter(List.copyOf(found.entrySet()), Map.Entry::getKey))
                .map(readable -> new Listing(
                        new ListBody<>(
                                JsonObject.of("index", all.index()),
                                "services",
                                readable,
                                one -> TrafficReport.addRules(one.getValue(), JsonObject.of("name", one.getKey()))),
                        false));
    }

    private Future<Map<String, ServiceRules>> collect(InstancePages pages, Map<String, ServiceRules> found) {
        return !pages.hasNext()
                ? Future.succeededFuture(found)
                : pages.next().compose(page -> {
                    found.putAll(pages.rules());
                    found.values().removeIf(ServiceRules::isEmpty);
                    catalog.scans()
                            .requireRoom(found.values().stream()
                                    .mapToLong(ServiceRules::heapBytes)
                                    .sum());
                    return collect(pages, found);
                });
    }
}
