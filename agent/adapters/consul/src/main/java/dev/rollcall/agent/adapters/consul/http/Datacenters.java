package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.CatalogRoutes.Listing;
import dev.rollcall.agent.adapters.consul.http.query.TableQueries;
import dev.rollcall.agent.adapters.consul.http.request.BlockingParameters;
import dev.rollcall.agent.adapters.consul.http.request.CommonParameters;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.transport.http.message.Reply;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.agent.transport.http.request.Forwarding;
import dev.rollcall.registry.core.table.ClientUses;
import dev.rollcall.registry.core.table.Sites;
import dev.rollcall.registry.model.SiteDirectory;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.ext.web.RoutingContext;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Passes a query to the routes of the site that its parameter {@code dc} names. Thread-safe. */
final class Datacenters {
    private static final long CHECK_MS = 500;

    private final CatalogRoutes local;
    private final Sites linked;
    private final ClientUses uses;
    private final Map<String, CatalogRoutes> others = new ConcurrentHashMap<>();

    Datacenters(CatalogRoutes local, Sites linked, ClientUses uses) {
        this.local = local;
        this.linked = linked;
        this.uses = uses;
        linked.onChange(
                () -> others.keySet().removeIf(site -> !linked.directory().knows(site)));
    }

    /** Returns the handler of a query over all services; see {@link Catalog#orVoter}. */
    Handler<RoutingContext> ofAll(BiConsumer<CatalogRoutes, RoutingContext> handler) {
        return context -> route(context, true, routes -> {
            Catalog catalog = routes.queries().catalog();
            catalog.orVoter(ApiRequest.of(context), () -> handler.accept(routes, context));
        });
    }

    /**
     * Like {@link #ofAll}, for the lists of services and of checks, from which gateways such as Traefik take their routes. These
     * lists are complete or fail, so the agent prepares to have all services in an outage; see {@link ClientUses}.
     */
    Handler<RoutingContext> ofWatched(BiConsumer<CatalogRoutes, RoutingContext> handler) {
        return context -> route(context, true, routes -> {
            if (routes.equals(local)) {
                uses.noteCatalog();
                if ("any".equals(context.pathParam("state"))
                        && BlockingParameters.parse(context).isBlocking()) {
                    uses.noteHealthWatch();
                }
            }
            Catalog catalog = routes.queries().catalog();
            catalog.orVoter(
                    ApiRequest.of(context),
                    withdraw -> withdrawWhenLocal(context, withdraw),
                    () -> handler.accept(routes, context));
        });
    }

    /** Takes a query back from the voter when this agent has all services. No voter knows the results of its probes. */
    private void withdrawWhenLocal(RoutingContext context, Runnable withdraw) {
        context.vertx().setTimer(CHECK_MS, timer -> {
            if (context.response().headWritten() || context.response().closed()) {
                return;
            }
            if (local.queries().catalog().isLocal()) {
                withdraw.run();
            } else {
                withdrawWhenLocal(context, withdraw);
            }
        });
    }

    Handler<RoutingContext> ofNodes(BiConsumer<NodeRoutes, RoutingContext> handler) {
        return ofAll((routes, context) -> handler.accept(routes.byNode(), context));
    }

    /** Returns the handler of a query over the agents, which are known for this site only. */
    Handler<RoutingContext> ofAgents(Handler<RoutingContext> handler) {
        return ofAll((routes, context) -> {
            CommonParameters.requireDatacenter(context, linked.directory());
            handler.handle(context);
        });
    }

    /** Returns the handler of a query of one service. The service {@code consul} needs the list of all nodes. */
    Handler<RoutingContext> ofOne(Function<RequestHead, Listing<?>> listing) {
        BiConsumer<CatalogRoutes, RoutingContext> handler =
                (routes, context) -> routes.list(context, listing.apply(RequestHead.of(context)));
        return context -> {
            if (CatalogRoutes.isOfServers(context)) {
                ofAll(handler).handle(context);
            } else {
                route(context, false, routes -> handler.accept(routes, context));
            }
        };
    }

    /** Like {@link #ofOne}, for a direct route. It serves this site alone. */
    @Nullable
    Reply direct(RequestHead request, ReadScope scope, String name, Listing<?> listing) {
        String site = CommonParameters.site(request);
        boolean own = (site.isEmpty() || linked.directory().isOwn(site)) && !request.hasHeader(Forwarding.OWN_SITE);
        return own ? local.direct(request, scope, name, listing) : null;
    }

    private void route(RoutingContext context, boolean listsAll, Consumer<CatalogRoutes> handler) {
        SiteDirectory sites = linked.directory();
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
