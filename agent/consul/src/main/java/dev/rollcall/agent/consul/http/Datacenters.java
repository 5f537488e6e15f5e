package dev.rollcall.agent.consul.http;

import dev.rollcall.agent.api.http.request.ApiRequest;
import dev.rollcall.agent.api.http.request.Forwarding;
import dev.rollcall.agent.consul.http.common.CommonParameters;
import dev.rollcall.agent.consul.http.query.HealthWatches;
import dev.rollcall.agent.consul.http.query.TableQueries;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.table.EndpointTable;
import dev.rollcall.registry.table.Lookup;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.ext.web.RoutingContext;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Passes a query to the routes of the site that its parameter {@code dc} names. Thread-safe. */
final class Datacenters {
    private final CatalogRoutes local;
    private final Lookup table;
    private final HealthWatches watches;
    private final CatalogRoutes held;
    private final Map<String, CatalogRoutes> others = new ConcurrentHashMap<>();

    Datacenters(CatalogRoutes local, EndpointTable table) {
        this.local = local;
        this.table = table;
        this.watches = new HealthWatches(table, local.queries().catalog());
        this.held = overHeld(local);
        table.sites()
                .onChange(() ->
                        others.keySet().removeIf(site -> !table.directory().knows(site)));
    }

    private static CatalogRoutes overHeld(CatalogRoutes routes) {
        return routes.over(request -> HealthWatches.held(routes.queries().catalog(), request));
    }

    /** Returns the handler of a query over all services; see {@link Catalog#orVoter}. */
    Handler<RoutingContext> ofAll(BiConsumer<CatalogRoutes, RoutingContext> handler) {
        return context -> route(context, true, routes -> {
            Catalog catalog = routes.queries().catalog();
            catalog.orVoter(ApiRequest.of(context), () -> handler.accept(routes, context));
        });
    }

    /** Like {@link #ofAll}, for the routes that {@link HealthWatches} need. */
    Handler<RoutingContext> ofWatched(BiConsumer<CatalogRoutes, RoutingContext> handler) {
        return context -> route(context, true, routes -> {
            Runnable query = () -> handler.accept(routes, context);
            if (routes.equals(local)) {
                watches.route(context, query, () -> handler.accept(held, context));
            } else if (routes.queries().catalog().hasOnlySaved()) {
                HealthWatches.runBriefly(context, () -> handler.accept(overHeld(routes), context));
            } else {
                query.run();
            }
        });
    }

    Handler<RoutingContext> ofNodes(BiConsumer<NodeRoutes, RoutingContext> handler) {
        return ofAll((routes, context) -> handler.accept(routes.byNode(), context));
    }

    /** Returns the handler of a query over the agents, which are known for this site only. */
    Handler<RoutingContext> ofAgents(Handler<RoutingContext> handler) {
        return ofAll((routes, context) -> {
            CommonParameters.requireDatacenter(context, table.directory());
            handler.handle(context);
        });
    }

    /** Returns the handler of a query of one service. The service {@code consul} needs the list of all nodes. */
    Handler<RoutingContext> ofOne(BiConsumer<CatalogRoutes, RoutingContext> handler) {
        return context -> {
            if (CatalogRoutes.isOfServers(context)) {
                ofAll(handler).handle(context);
            } else {
                route(context, false, routes -> handler.accept(routes, context));
            }
        };
    }

    private void route(RoutingContext context, boolean listsAll, Consumer<CatalogRoutes> handler) {
        SiteDirectory sites = table.directory();
        if (!sites.links().isEmpty() && ApiRequest.of(context).hasHeader(Forwarding.OWN_SITE)) {
            context.request().params().add("dc", sites.own());
        }
        String site = CommonParameters.site(context);
        if (sites.isOwn(site) || !sites.knows(site)) {
            CommonParameters.requireDatacenter(context, sites);
            handler.accept(local);
            return;
        }
        Future<Catalog> catalog =
                local.queries().catalog().site(site.equals(SiteDirectory.ALL) && !listsAll ? "" : site);
        TableQueries.read(context, catalog.map(ofSite -> routesOf(site, ofSite)), handler);
    }

    private CatalogRoutes routesOf(String site, Catalog catalog) {
        return others.compute(
                site, (same, old) -> old != null && old.queries().catalog() == catalog ? old : local.at(site, catalog));
    }
}
