package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.query.TableQueries;
import dev.rollcall.agent.adapters.consul.http.request.BlockingQueries;
import dev.rollcall.agent.adapters.consul.http.request.CommonParameters;
import dev.rollcall.agent.adapters.consul.http.request.ConsulErrors;
import dev.rollcall.agent.adapters.consul.http.request.ConsulResponse;
import dev.rollcall.agent.adapters.consul.http.request.JsonBody;
import dev.rollcall.agent.adapters.consul.http.request.ProcessRoutes;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.registration.ExternalRegistrar;
import dev.rollcall.agent.discovery.registration.Registrar;
import dev.rollcall.agent.transport.http.AllowedMethods;
import dev.rollcall.agent.transport.http.CrossOriginFilter;
import dev.rollcall.agent.transport.http.ListResponses;
import dev.rollcall.agent.transport.http.body.BodyMemory;
import dev.rollcall.agent.transport.http.body.BodyReader;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.message.DirectRoute;
import dev.rollcall.agent.transport.http.message.Reply;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.agents.NodeList;
import dev.rollcall.registry.core.register.LocalInstances;
import dev.rollcall.registry.core.register.LocalNode;
import dev.rollcall.registry.core.table.ClientUses;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.Sites;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.heap.HeapShares;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Routes of Consul's HTTP API for service discovery, so that clients of Consul work without changes. One object can serve
 * the routers of several event loops; its limits apply to all of them together.
 */
public final class ConsulRoutes {
    /**
     * Maximum number of lists being sent; further ones get 503. A change can wake all blocking queries at the same time, so
     * the limit is the same. The client port limits the memory of unread responses.
     */
    private static final int MAX_LISTS = BlockingQueries.MAX;

    /** As in Consul. */
    static final int MAX_BODY_BYTES = 512 << 10;

    /** Parts of Consul that this agent does not have. */
    private static final String UNSUPPORTED = """
            acl config connect coordinate discovery-chain event exported-services imported-services intentions internal
            namespace namespaces operator partition partitions peering peerings query snapshot
            agent/connect agent/leave agent/token
            catalog/connect catalog/gateway-services
            health/connect health/ingress""";

    private static final List<OfService> OF_SERVICE = List.of(
            new OfService("/v1/health/service/", CatalogRoutes::health),
            new OfService("/v1/catalog/service/", CatalogRoutes::service),
            new OfService("/v1/health/checks/", CatalogRoutes::checksOfService));

    private final BodyReader bodies =
            new BodyReader(new BodyMemory(HeapShares.ofThisProcess().consulRequestBytes()), MAX_BODY_BYTES);
    private final ListResponses lists = new ListResponses(MAX_LISTS);
    private final Gate gate;
    private final String hostName;
    private final CatalogRoutes catalog;
    private final Datacenters sites;
    private final ClusterRoutes cluster;
    private final ServiceRoutes services;
    private final RegistrationRoutes registration;
    private final ExternalRoutes external;

    /** A route whose path ends with the name of a service. */
    private record OfService(String prefix, Function<RequestHead, CatalogRoutes.Listing<?>> listing) {}

    /** The parts of the registry that these routes use. */
    public record Views(Lookup lookup, Sites sites, ClientUses uses, LocalInstances instances, LocalNode node) {}

    public ConsulRoutes(
            Views views,
            Registrar registrar,
            ExternalRegistrar external,
            NodeList nodeList,
            Catalog catalog,
            AgentInfo agent,
            BlockingQueries blockingQueries,
            Gate gate) {
        this.gate = gate;
        this.external = new ExternalRoutes(external, registrar, views.lookup(), nodeList);
        this.hostName = agent.hostName();
        TableQueries queries = new TableQueries(views.lookup(), catalog, lists, blockingQueries);
        CheckDefinitions definitions = new CheckDefinitions(external.services(), views.lookup(), gate);
        this.catalog = CatalogRoutes.of(queries, nodeList, agent, definitions);
        this.sites = new Datacenters(this.catalog, views.sites(), views.uses());
        this.cluster = new ClusterRoutes(agent, this.catalog.byNode());
        this.services = new ServiceRoutes(views.instances(), views.node(), queries, agent, gate);
        this.registration = new RegistrationRoutes(registrar, agent.name());
    }

    /** Returns the number of lists being sent. */
    public long openLists() {
        return lists.open();
    }

    /** The {@link DirectRoute} of the lookups of one service. */
    public @Nullable Reply direct(RequestHead request) {
        for (OfService route : OF_SERVICE) {
            String name = request.segmentAfter(route.prefix);
            ReadScope scope = name == null ? null : gate.directScope(request);
            if (name != null && scope != null) {
                CommonParameters.checkRead(request);
                return sites.direct(request, scope, name, route.listing.apply(request));
            }
        }
        return null;
    }

    /** Mounts the routes of most requests. */
    public void mountLookup(Router router) {
        OF_SERVICE.forEach(route -> get(router, route.prefix + ":name", sites.ofOne(route.listing)));
    }

    /** Mounts the other routes. */
    public void mountOn(Router router) {
        open(router, "/v1/status/leader", cluster::leader);
        open(router, "/v1/status/peers", cluster::peers);
        open(router, "/v1/agent/self", cluster::self);
        open(router, "/v1/agent/metrics", context -> ProcessRoutes.metrics(context, hostName));
        get(router, "/v1/agent/host", context -> ProcessRoutes.host(context, hostName));
        get(router, "/v1/agent/members", sites.ofAgents(cluster::members));
        open(router, "/v1/catalog/datacenters", catalog::datacenters);
        get(router, "/v1/catalog/services", sites.ofWatched(CatalogRoutes::services));
        get(router, "/v1/catalog/nodes", sites.ofNodes(NodeRoutes::nodes));
        get(router, "/v1/catalog/node/:name", sites.ofNodes(NodeRoutes::node));
        get(router, "/v1/catalog/node-services/:name", sites.ofNodes(NodeRoutes::nodeServices));
        get(router, "/v1/health/node/:name", sites.ofNodes(NodeRoutes::checksOfNode));
        get(
                router,
                "/v1/health/state/:state",
                sites.ofWatched((site, context) -> site.byNode().checksInState(context)));
        get(router, "/v1/agent/services", services::services);
        get(router, "/v1/agent/checks", services::checks);
        get(router, "/v1/agent/health/service/name/:name", services::healthByName);
        get(router, "/v1/agent/health/service/id/:id", services::healthById);
        // Before the route of a service, whose id could be "register".
        mountWrites(router);
        get(router, "/v1/agent/service/:id", services::service);
        for (String path : UNSUPPORTED.split("\\s", -1)) {
            String text =
                    "/v1/" + path + " of Consul is not supported by Rollcall; docs/reference/consul.md lists what is\n";
            router.route("/v1/" + path + "/*").handler(context -> ConsulResponse.error(context, 404, text));
        }
    }

    private void mountWrites(Router router) {
        put(router, "/v1/catalog/register", external::register);
        put(router, "/v1/catalog/deregister", external::deregister);
        put(router, "/v1/agent/force-leave/:name", external::forceLeave, "prune");
        put(router, "/v1/agent/join/:address", cluster::join);
        put(router, "/v1/agent/service/register", registration::register, "replace-existing-checks");
        put(router, "/v1/agent/service/deregister/:id", registration::deregister);
        put(router, "/v1/agent/service/maintenance/:id", registration::maintenance, "enable", "reason");
        put(router, "/v1/agent/maintenance", registration::agentMaintenance, "enable", "reason");
        put(router, "/v1/agent/check/register", registration::registerCheck);
        put(router, "/v1/agent/check/deregister/:id", registration::deregisterCheck);
        put(router, "/v1/agent/check/pass/:id", context -> registration.report(context, Status.PASSING), "note");
        put(router, "/v1/agent/check/warn/:id", context -> registration.report(context, Status.WARNING), "note");
        put(router, "/v1/agent/check/fail/:id", context -> registration.report(context, Status.CRITICAL), "note");
        put(router, "/v1/agent/check/update/:id", registration::update);
    }

    /** @param parameters those that only this route takes */
    private void put(Router router, String path, Handler<RoutingContext> handler, String... parameters) {
        route(router, path, HttpMethod.PUT)
                .handler(new CrossOriginFilter(ConsulResponse::error))
                .handler(ApiRequest.handler(gate::identifyWriter))
                .handler(context -> {
                    nameWildcard(context, path);
                    CommonParameters.checkChange(context, parameters);
                    context.next();
                })
                .handler(JsonBody.reader(bodies))
                .handler(handler);
        route(router, path).handler(AllowedMethods.refuse("OPTIONS,PUT", ConsulResponse::error));
    }

    private void get(Router router, String path, Handler<RoutingContext> handler) {
        get(router, path, route -> route.handler(ApiRequest.handler(gate::identifyLookup)), handler);
    }

    /** Mounts a route that shows nothing of services. */
    private void open(Router router, String path, Handler<RoutingContext> handler) {
        get(router, path, UnaryOperator.identity(), handler);
    }

    private void get(Router router, String path, UnaryOperator<Route> guard, Handler<RoutingContext> handler) {
        guard.apply(route(router, path, HttpMethod.GET).method(HttpMethod.HEAD)).handler(context -> {
            nameWildcard(context, path);
            CommonParameters.checkRead(context);
            handler.handle(context);
        });
        route(router, path).handler(AllowedMethods.refuse("OPTIONS,GET", ConsulResponse::error));
    }

    /**
     * Creates a route. A parameter at the end of the path can contain slashes, which Consul's Go client does not escape. It is a
     * wildcard, because each request would create a matcher for each regular expression before its route.
     */
    private static Route route(Router router, String path) {
        int parameter = path.indexOf(':');
        return router.route(parameter < 0 ? path : path.substring(0, parameter) + "*");
    }

    private static Route route(Router router, String path, HttpMethod method) {
        return route(router, path).method(method).failureHandler(context -> ConsulErrors.send(context, MAX_BODY_BYTES));
    }

    /** Gives the wildcard its name. */
    private static void nameWildcard(RoutingContext context, String path) {
        int parameter = path.indexOf(':');
        if (parameter >= 0) {
            // Normalizing would merge the slashes of an id such as /rpc/stock/1.
            String sent = context.request().path();
            String given =
                    path.endsWith(":id") && sent.regionMatches(0, path, 0, parameter) ? sent : context.normalizedPath();
            if (given.length() < parameter) {
                throw new RejectedException(404, "unknown path " + given);
            }
            String escaped = given.substring(parameter).replace("+", "%2B");
            context.pathParams().put(path.substring(parameter + 1), URLDecoder.decode(escaped, StandardCharsets.UTF_8));
        }
    }
}
