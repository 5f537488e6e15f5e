package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.query.PerService;
import dev.rollcall.agent.adapters.consul.http.query.Schema;
import dev.rollcall.agent.adapters.consul.http.query.TableQueries;
import dev.rollcall.agent.adapters.consul.http.query.TableQueries.Elements;
import dev.rollcall.agent.adapters.consul.http.query.Topic;
import dev.rollcall.agent.adapters.consul.http.request.CommonParameters;
import dev.rollcall.agent.adapters.consul.http.request.ConsulResponse;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.PagedList;
import dev.rollcall.agent.discovery.catalog.Selection;
import dev.rollcall.agent.transport.http.ListResponses;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.message.Reply;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.agents.NodeList;
import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.Target;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.ext.web.RoutingContext;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The routes of {@code /v1/catalog} and {@code /v1/health} that list services and their instances. */
record CatalogRoutes(
        TableQueries queries,
        NodeRoutes byNode,
        @Nullable NodeList nodes,
        AgentInfo agent,
        ServiceTags serviceTags,
        ServiceTags.Matching matchingTags) {
    private static final Elements<ServiceEntry> HEALTH =
            new Elements<>(Schema.HEALTH, ServiceEntry::healthJson, ServiceEntry::healthJsonForFilter);
    private static final Elements<ServiceEntry> HEALTH_OF_AGENT =
            new Elements<>(Schema.HEALTH, ServiceEntry::healthJson);
    private static final Elements<ServiceEntry> CATALOG = new Elements<>(Schema.CATALOG, ServiceEntry::catalogJson);

    /** @param nodes null for another site */
    static CatalogRoutes of(TableQueries queries, @Nullable NodeList nodes, AgentInfo agent, CheckDefinitions checks) {
        CatalogViews views = new CatalogViews(queries.catalog(), nodes, agent);
        NodeRoutes byNode = new NodeRoutes(queries.catalog(), views, queries, checks, new PerService<>());
        return new CatalogRoutes(queries, byNode, nodes, agent, new ServiceTags(), new ServiceTags.Matching());
    }

    void datacenters(RoutingContext context) {
        ConsulResponse.json(context, new JsonArray(queries.lookup().directory().names()));
    }

    /** Returns the same routes for another site, or for all. */
    CatalogRoutes at(String site, Catalog ofSite) {
        return of(queries.of(site, ofSite), null, agent, byNode.definitions());
    }

    static boolean isOfServers(RoutingContext context) {
        return context.pathParam("name").equalsIgnoreCase(Nodes.SERVICE);
    }

    void services(RoutingContext context) {
        Catalog catalog = queries.catalog();
        TableQueries.checkFilter(context, CATALOG);
        SiteDirectory sites = queries.lookup().directory();
        String site = CommonParameters.site(context);
        // A filter can test any field of an instance. The shared tags are those of all services, with their failovers.
        if (TableQueries.hasFilter(context)
                || (!site.isEmpty() && sites.isOwn(site) && !sites.links().isEmpty())
                || context.request().params().contains("node-meta")
                || !ReadScope.of(ApiRequest.of(context)).isOpen()
                || !catalog.isLocal()) {
            queries.await(context, byNode.views().topic(context), view -> sendMatching(context, view));
            return;
        }
        Future<Boolean> hasServers = nodes == null || agent.server().getAsBoolean()
                ? Future.succeededFuture(nodes != null)
                : nodes.servers().map(servers -> !servers.isEmpty());
        Topic<Selection> topic = new Topic<>(
                () -> catalog.all(ApiRequest.of(context)),
                all -> all.paged() ? all.index() : serviceTags.of(all).index(),
                catalog::subscribe);
        Consumer<Boolean> respond = servers -> queries.await(context, topic, all -> {
            if (all.paged()) {
                TableQueries.read(context, byNode.views().read(context), view -> sendMatching(context, view));
            } else {
                Supplier<Iterator<Buffer>> parts =
                        () -> tagsFormat(context).parts(tags(all, servers).iterator());
                queries.sendShared(context, serviceTags.of(all), parts);
            }
        });
        TableQueries.read(context, hasServers, respond);
    }

    private static Stream<Map.Entry<String, SortedSet<String>>> tags(Selection all, boolean withServers) {
        boolean missing = withServers
                && all.services().stream().noneMatch(view -> view.name().equals(Nodes.SERVICE));
        Map<String, SortedSet<String>> servers = missing ? Map.of(Nodes.SERVICE, new TreeSet<>()) : Map.of();
        Stream<List<ServiceInstance>> services =
                all.services().stream().map(view -> view.routed().instances());
        return Stream.concat(Stream.of(servers), services.map(ServiceTags::of))
                .flatMap(names -> names.entrySet().stream());
    }

    private void sendMatching(RoutingContext context, CatalogView view) {
        Predicate<ServiceEntry> nodeMeta = nodeMeta(RequestHead.of(context));
        Function<CatalogView, Future<List<Map.Entry<String, SortedSet<String>>>>> matching =
                some -> queries.matching(context, CATALOG, some.entries(context).filter(nodeMeta))
                        .map(entries -> ServiceTags.Matching.of(entries.stream()));
        Function<List<ServiceView>, CatalogView> pages = view.pages();
        if (pages == null) {
            String query = queries.sharedKey(RequestHead.of(context));
            TableQueries.read(
                    context,
                    queries.withFilter(
                            context, CATALOG, filter -> matchingTags.of(query, context, view, nodeMeta.and(filter))),
                    found -> queries.send(context, tagsFormat(context), found.stream()));
        } else {
            queries.send(context, new PagedList<>(tagsFormat(context), pages.andThen(matching), this::joined));
        }
    }

    private Map.@Nullable Entry<String, SortedSet<String>> joined(
            Map.Entry<String, SortedSet<String>> last, Map.Entry<String, SortedSet<String>> next) {
        if (!last.getKey().equals(next.getKey())) {
            return null;
        }
        last.getValue().addAll(next.getValue());
        queries.catalog().scans().requireRoom(Footprint.of(last.getValue().toArray(String[]::new)));
        return last;
    }

    private static ListResponses.Format<Map.Entry<String, SortedSet<String>>> tagsFormat(RoutingContext context) {
        String space = context.request().params().contains("pretty") ? "\n  " : "";
        return new ListResponses.Format<>(
                "{", "}", service -> encode(space + Json.encode(service.getKey()), service.getValue()));
    }

    /** The tags of one service can be most of the table, so each is a piece of its own. */
    private static Iterator<String> encode(String name, SortedSet<String> tags) {
        if (tags.isEmpty()) {
            return List.of(name + ":[]").iterator();
        }
        return tags.stream()
                .map(tag -> (tag.equals(tags.first()) ? name + ":[" : ",")
                        + Json.encode(tag)
                        + (tag.equals(tags.last()) ? "]" : ""))
                .iterator();
    }

    /**
     * What a route shows of one service.
     *
     * @param split applies the split to the content that has passed the filter
     */
    record Listing<T>(
            Elements<T> elements,
            BiFunction<ServiceView, Supplier<Stream<ServiceEntry>>, Stream<T>> content,
            BiFunction<ServiceView, Supplier<Stream<T>>, Stream<T>> split) {
        /** Whether the checks of external services have their definitions. */
        boolean hasChecks() {
            return !elements.schema().equals(Schema.CATALOG);
        }
    }

    /** Instances of one service in any status. */
    static Listing<?> service(RequestHead request) {
        return new Listing<>(CATALOG, (view, entries) -> entries.get().filter(selected(request)), SplitEntries::of);
    }

    /** Instances of one service with their health checks. */
    static Listing<?> health(RequestHead request) {
        boolean onlyPassing = Parameters.flag(request, "passing");
        Predicate<ServiceEntry> passing = entry ->
                !onlyPassing || entry.isKept() || Check.worst(entry.allChecks()).equals(Check.PASSING);
        boolean namesAgent =
                request.param("filter", "").toLowerCase(Locale.ROOT).contains("serf");
        return new Listing<ServiceEntry>(
                namesAgent ? HEALTH_OF_AGENT : HEALTH,
                (view, entries) -> entries.get().filter(selected(request).and(passing)),
                (view, found) -> SplitEntries.of(view, found).filter(entry -> !onlyPassing || !entry.withheld()));
    }

    static Listing<?> checksOfService(RequestHead request) {
        Function<ServiceEntry, Stream<Check>> checks = entry -> Stream.concat(
                entry.checks().stream(), entry.withheld() ? Stream.of(Check.ofWithheld(entry)) : Stream.empty());
        return new Listing<Check>(
                NodeRoutes.CHECKS,
                (view, all) ->
                        SplitEntries.of(view, all).filter(nodeMeta(request)).flatMap(checks),
                (view, all) -> all.get());
    }

    <T> void list(RoutingContext context, Listing<T> listing) {
        RequestHead request = RequestHead.of(context);
        ReadScope scope = ReadScope.of(ApiRequest.of(context));
        if (isOfServers(context)) {
            Predicate<ServiceInstance> named = instance -> instance.service().equals(Nodes.SERVICE);
            TableQueries.read(
                    context,
                    scope.require(Nodes.SERVICE).map(true),
                    permitted -> byNode.listAll(
                            context,
                            listing.elements,
                            (view, read) -> listing.content.apply(
                                    ServiceView.of(Nodes.SERVICE, 0, List.of()), () -> view.entries(named))));
            return;
        }
        TableQueries.checkFilter(context, listing.elements);
        Topic<Lookup.Found> topic = Topic.service(scope, queries.lookup(), Labels.of(context.pathParam("name")));
        queries.await(context, topic, found -> {
            ServiceView view = routed(request, found.view());
            byNode.definitions()
                    .read(
                            context,
                            listing.hasChecks() ? List.of(view) : List.of(),
                            read -> queries.list(
                                    context,
                                    read.isEmpty() ? view : read,
                                    listing.elements,
                                    () -> content(request, listing, view, read),
                                    some -> listing.split.apply(view, some)));
        });
    }

    /** Like {@link #list}, for a direct route. The servers and the definitions of checks have to be read from the store. */
    <T> @Nullable Reply direct(RequestHead request, ReadScope scope, String name, Listing<T> listing) {
        if (name.equalsIgnoreCase(Nodes.SERVICE)) {
            return null;
        }
        return queries.direct(request, scope, Labels.of(name), found -> {
            ServiceView view = routed(request, found.view());
            return listing.hasChecks() && CheckDefinitions.areIn(view)
                    ? null
                    : queries.shared(
                            request,
                            view,
                            listing.elements,
                            () -> listing.split.apply(view, () -> content(request, listing, view, Map.of())));
        });
    }

    private <T> Stream<T> content(
            RequestHead request, Listing<T> listing, ServiceView view, Map<String, String> definitions) {
        return listing.content.apply(view, () -> nearFirst(request, view).map(entry -> entry.with(definitions)));
    }

    private static ServiceView routed(RequestHead request, ServiceView view) {
        boolean failsOver = !view.failover().isEmpty()
                && CommonParameters.site(request).isEmpty()
                && !request.params().contains("node-meta")
                && !Target.selectsSubset(request.param("filter", ""));
        return failsOver ? view.routed(subsetOf(request)) : view;
    }

    /** Traefik asks for each service with the tag that exposes it, such as {@code traefik.enable=true}. That names no subset. */
    private static List<String> subsetOf(RequestHead request) {
        return tagsOf(request).stream()
                .filter(tag -> !tag.endsWith(".enable=true"))
                .toList();
    }

    private static List<String> tagsOf(RequestHead request) {
        return request.params().getAll("tag").stream()
                .filter(tag -> !tag.isEmpty())
                .toList();
    }

    /** There are no network coordinates, so {@code near} only moves the instances of its node to the front. */
    private Stream<ServiceEntry> nearFirst(RequestHead request, ServiceView view) {
        String near = request.param("near", "");
        String node = near.equals("_agent") ? agent.name() : near;
        return view.instances().stream()
                .sorted(Comparator.comparing(
                                (ServiceInstance one) -> !one.node().equalsIgnoreCase(node))
                        .thenComparing(one -> one.node(), String.CASE_INSENSITIVE_ORDER)
                        .thenComparing(ServiceInstance::registeredId, String.CASE_INSENSITIVE_ORDER))
                .map(ServiceEntry.in(view, agent.datacenter(), view.index()));
    }

    /** Selects instances that have all tags of the request, in any case, and whose node has its metadata. */
    private static Predicate<ServiceEntry> selected(RequestHead request) {
        List<String> tags = tagsOf(request);
        return nodeMeta(request).and(entry -> tags.stream().allMatch(entry.instance()::hasTag));
    }

    private static Predicate<ServiceEntry> nodeMeta(RequestHead request) {
        Predicate<Node> selected = Node.withMeta(request);
        return entry -> selected.test(entry.node());
    }
}
