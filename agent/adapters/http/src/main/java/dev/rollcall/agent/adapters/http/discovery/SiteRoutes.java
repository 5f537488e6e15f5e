package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.Sites;
import dev.rollcall.registry.core.table.records.NotLoadedException;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.JsonInput;
import dev.rollcall.registry.model.LinkState;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.SiteLink;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** The route {@code /v1/sites}: the name of this site, its links, and the services that have a rule of failover or use one. */
public record SiteRoutes(Lookup table, Sites linked, Catalog catalog, KeyValue store, Gate gate) {
    private static final long REPORTS_TIMEOUT_MS = 2_000;
    private static final int MAX_FAILOVERS = 1_000;

    public void mountOn(Router router) {
        new ApiRoutes(router, gate)
                .readOnly(
                        "/v1/sites",
                        Parameters.NONE,
                        context -> catalog.orVoter(ApiRequest.of(context), () -> show(context)));
    }

    private void show(RoutingContext context) {
        if (table.version() == null) {
            throw new NotLoadedException();
        }
        SiteDirectory sites = table.directory();
        ReadScope scope = ReadScope.of(ApiRequest.of(context));
        Future<List<ServiceView>> ruled = scope.filter(linked.ruled(), ServiceView::name);
        ruled.compose(some -> scope.coversAll())
                .compose(readsAll -> reports().map(reports -> {
                    List<JsonObject> links = sites.links().keySet().stream()
                            .map(site -> link(site, reports, readsAll))
                            .toList();
                    List<JsonObject> failovers = ruled.result().stream()
                            .sorted(Comparator.comparing(view -> view.failover().isEmpty()))
                            .limit(MAX_FAILOVERS)
                            .map(view -> TrafficReport.ofFailover(view, sites))
                            .toList();
                    Failover byDefault = sites.failoverOf(ServiceRules.NONE);
                    return JsonObject.of("site", sites.own())
                            .put("named", !sites.name().isEmpty())
                            .put("links", links)
                            .put("defaultFailover", byDefault.encode())
                            .put("failovers", failovers)
                            .put("failoversOmitted", ruled.result().size() - failovers.size());
                }))
                .onComplete(body -> DiscoveryRoutes.json(context, body), context::fail);
    }

    /** Needs no quorum. Without the store, the states of the links are still known. */
    private Future<Map<String, JsonObject>> reports() {
        if (table.directory().links().isEmpty()) {
            return Future.succeededFuture(Map.of());
        }
        return store.range(new KeyValue.Range(
                        SiteLink.REPORTS, SiteLink.REPORTS + '~', SiteDirectory.MAX_LINKS, false, 0, true))
                .timeout(REPORTS_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .map(page -> page.pairs().stream()
                        .collect(Collectors.toMap(Pair::key, pair -> JsonInput.object("it", pair.value()))))
                .otherwise(Map.of());
    }

    private JsonObject link(String site, Map<String, JsonObject> reports, boolean readsAll) {
        LinkState state = Objects.requireNonNullElse(linked.link(site), LinkState.connecting(0));
        JsonObject link = JsonObject.of("name", site)
                .mergeIn(reports.getOrDefault(SiteLink.REPORTS + site, new JsonObject()))
                .mergeIn(state.encode());
        List.of("definition", "copied", "sinceMs", "forced").forEach(link::remove);
        if (!readsAll) {
            List.of("services", "incomplete", "slowed", "problem").forEach(link::remove);
        }
        return link.put("importer", table.directory().importers().getOrDefault(site, ""))
                .put("lagSeconds", linked.lagMs(site) / 1_000);
    }
}
