package dev.rollcall.agent.http.consul;

import dev.rollcall.agent.access.ReadScope;
import dev.rollcall.agent.catalog.Catalog;
import dev.rollcall.agent.catalog.PagedList;
import dev.rollcall.agent.catalog.Selection;
import dev.rollcall.agent.http.Bodies;
import dev.rollcall.agent.http.ListResponses;
import dev.rollcall.agent.http.Parameters;
import dev.rollcall.agent.http.body.RejectedException;
import dev.rollcall.agent.http.consul.TableQueries.Elements;
import dev.rollcall.agent.http.consul.common.CommonParameters;
import dev.rollcall.agent.http.consul.common.ConsulResponse;
import dev.rollcall.registry.dns.DerivedLabel;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.table.Lookup;
import dev.rollcall.registry.table.ServiceView;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.Spliterators;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/** Routes {@code /v1/catalog} and {@code /v1/health}: services, nodes and health checks of all agents. */
final class CatalogRoutes {
    private static final Elements<ServiceEntry> HEALTH = new Elements<>(Schema.HEALTH, ServiceEntry::healthJson);
    private static final Elements<ServiceEntry> CATALOG = new Elements<>(Schema.CATALOG, ServiceEntry::catalogJson);
    private static final Elements<ServiceEntry> SERVICES = new Elements<>(Schema.SERVICES, ServiceEntry::serviceJson);
    private static final Elements<Node> NODES = new Elements<>(Schema.NODES, Node::json);
    private static final Elements<Check> CHECKS = new Elements<>(Schema.CHECKS, Check::json);

    /** Memory of a node with its name and address in a map. */
    private static final int NODE_BYTES = 200;

    private final Lookup lookup;
    private final Catalog catalog;
    private final TableQueries queries;
    private final AgentInfo agent;
    private final ServiceTags serviceTags = new ServiceTags();

    CatalogRoutes(Lookup lookup, Catalog catalog, TableQueries queries, AgentInfo agent) {
        this.lookup = lookup;
        this.catalog = catalog;
        this.queries = queries;
        this.agent = agent;
    }

    private Topic<Selection> everything(RoutingContext context) {
        return Topic.all(context, catalog, Selection::index);
    }

    void datacenters(RoutingContext context) {
        ConsulResponse.json(context, new JsonArray().add(agent.datacenter()));
    }

    /** Returns the handler of a query over all services; see {@link Catalog#orVoter}. */
    Handler<RoutingContext> ofAll(Handler<RoutingContext> handler) {
        Handler<RoutingContext> anywhere = catalog.orVoter(handler);
        return context -> {
            CommonParameters.requireDatacenter(context, agent.datacenter());
            anywhere.handle(context);
        };
    }

    void services(RoutingContext context) {
        Predicate<ServiceEntry> nodeMeta = nodeMeta(context);
        TableQueries.checkFilter(context, CATALOG);
        // A filter can test any field of an instance, and the shared tags are those of all services.
        boolean filtered = TableQueries.hasFilter(context)
                || hasNodeMeta(context)
                || !ReadScope.of(context).isOpen();
        Topic<Selection> topic = filtered
                ? everything(context)
                : Topic.all(
                        context,
                        catalog,
                        all -> all.paged() ? all.index() : serviceTags.of(all).index());
        queries.await(context, topic, all -> {
            if (all.paged()) {
                queries.send(
                        context,
                        new PagedList<>(
                                tagsFormat(context),
                                page -> queries.matching(
                                                context,
                                                CATALOG,
                                                entries(all.with(page)).filter(nodeMeta))
                                        .map(entries -> tags(entries.stream()).toList()),
                                this::joined));
            } else if (filtered) {
                queries.select(
                        context,
                        CATALOG,
                        () -> entries(all).filter(nodeMeta),
                        entries -> queries.send(
                                context, tagsFormat(context).parts(tags(entries).iterator())));
            } else {
                queries.sendShared(
                        context,
                        serviceTags.of(all),
                        () -> tagsFormat(context)
                                .parts(all.services().stream()
                                        .flatMap(view -> ServiceTags.of(view.instances()).entrySet().stream())
                                        .iterator()));
            }
        });
    }

    /** Returns the tags of the services of these instances, in the order of the services. */
    private static Stream<Map.Entry<String, SortedSet<String>>> tags(Stream<ServiceEntry> entries) {
        return entries
                .map(ServiceEntry::instance)
                .collect(Collectors.groupingBy(Instance::service, LinkedHashMap::new, Collectors.toList()))
                .values()
                .stream()
                .flatMap(instances -> ServiceTags.of(instances).entrySet().stream());
    }

    private Map.@Nullable Entry<String, SortedSet<String>> joined(
            Map.Entry<String, SortedSet<String>> last, Map.Entry<String, SortedSet<String>> next) {
        if (!last.getKey().equals(next.getKey())) {
            return null;
        }
        last.getValue().addAll(next.getValue());
        catalog.scans().requireRoom(Footprint.of(last.getValue().toArray(String[]::new)));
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

    /** Instances of one service in any status. */
    void service(RoutingContext context) {
        Predicate<ServiceEntry> selected = tags(context).and(nodeMeta(context));
        queries.list(
                context,
                serviceTopic(context),
                CATALOG,
                found -> nearFirst(context, found.view()).filter(selected));
    }

    private Topic<Lookup.Found> serviceTopic(RoutingContext context) {
        return Topic.service(context, lookup, DerivedLabel.of(context.pathParam("name")));
    }

    void nodes(RoutingContext context) {
        Predicate<Node> selected = withMeta(context);
        queries.listAll(
                context,
                everything(context),
                NODES,
                all -> nodesByName(all).values().stream().filter(selected),
                all -> TableQueries.read(
                        context,
                        nodes(context, all)
                                .map(nodes -> nodes.stream().filter(selected).toList()),
                        nodes -> queries.select(
                                context,
                                NODES,
                                nodes::stream,
                                found -> queries.send(
                                        context,
                                        TableQueries.format(context, NODES).parts(found.iterator())))));
    }

    void node(RoutingContext context) {
        servicesOfNode(
                context,
                "null",
                "{",
                entry -> Json.encode(entry.id()) + ":" + entry.serviceJson().encode(),
                "}");
    }

    void nodeServices(RoutingContext context) {
        servicesOfNode(
                context,
                "{\"Node\":null,\"Services\":[]}",
                "[",
                entry -> entry.serviceJson().encode(),
                "]");
    }

    /**
     * Sends a node and its services, which are enclosed in {@code open} and {@code close}.
     *
     * @param unknown response for an unknown node
     */
    private void servicesOfNode(
            RoutingContext context, String unknown, String open, Function<ServiceEntry, String> encode, String close) {
        String name = context.pathParam("name");
        String space = context.request().params().contains("pretty") ? "\n  " : "";
        TableQueries.checkFilter(context, SERVICES);
        queries.await(
                context,
                everything(context),
                all -> TableQueries.read(context, withNode(context, all, name), some -> {
                    Node node = find(some, name);
                    if (node == null) {
                        ConsulResponse.jsonHead(context).end(Bodies.of(context, unknown));
                        return;
                    }
                    String head = "{\"Node\":" + node.json().encode() + ",\"Services\":" + open;
                    ListResponses.Format<ServiceEntry> format =
                            new ListResponses.Format<>(head, entry -> space + encode.apply(entry), close + "}");
                    queries.select(
                            context,
                            SERVICES,
                            () -> entriesOf(some, name),
                            entries -> queries.send(context, format.parts(entries.iterator())));
                }));
    }

    /** Returns services in memory among whose instances are all those of a node. */
    private Future<Selection> withNode(RoutingContext context, Selection all, String name) {
        if (!all.paged()) {
            return Future.succeededFuture(all);
        }
        List<ServiceView> found = new ArrayList<>();
        AtomicLong bytes = new AtomicLong();
        return catalog.scans()
                .forEach(
                        context,
                        page -> entriesOf(all.with(page), name)
                                .map(ServiceEntry::instance)
                                .forEach(instance -> {
                                    catalog.scans().requireRoom(bytes.addAndGet(instance.heapBytes()));
                                    found.add(ServiceView.of(instance.service(), all.index(), List.of(instance)));
                                }))
                .map(read -> all.with(found));
    }

    /** Instances of one service with their health checks. */
    void health(RoutingContext context) {
        boolean onlyPassing = Parameters.flag(context, "passing");
        Predicate<ServiceEntry> selected = tags(context).and(nodeMeta(context));
        queries.list(
                context,
                serviceTopic(context),
                HEALTH,
                found -> nearFirst(context, found.view())
                        .filter(selected)
                        .filter(entry ->
                                !onlyPassing || Check.worst(entry.checks()).equals(Check.PASSING)));
    }

    void checksOfService(RoutingContext context) {
        Predicate<ServiceEntry> selected = nodeMeta(context);
        queries.list(
                context,
                serviceTopic(context),
                CHECKS,
                found -> entries(found.view()).filter(selected).flatMap(entry -> entry.checks().stream()));
    }

    void checksOfNode(RoutingContext context) {
        String name = context.pathParam("name");
        queries.listAll(
                context,
                everything(context),
                CHECKS,
                snapshot -> entriesOf(snapshot, name).flatMap(entry -> entry.checks().stream()));
    }

    void checksInState(RoutingContext context) {
        String state = context.pathParam("state");
        if (!List.of("any", Check.PASSING, Check.WARNING, Check.CRITICAL).contains(state)) {
            throw new RejectedException(400, "Invalid check state: use any, passing, warning or critical");
        }
        Predicate<ServiceEntry> selected = nodeMeta(context);
        queries.listAll(
                context,
                everything(context),
                CHECKS,
                snapshot -> entries(snapshot)
                        .filter(selected)
                        .flatMap(entry -> entry.checks().stream())
                        .filter(check -> state.equals("any") || check.status().equals(state)));
    }

    /** Returns the agents with services, and this agent; only the latter before the first list. */
    Future<Collection<Node>> allNodes(RoutingContext context) {
        return catalog.all(context)
                .transform(all -> all.succeeded()
                        ? nodes(context, all.result())
                        : Future.succeededFuture(withThisAgent(new TreeMap<>()).values()));
    }

    private Future<Collection<Node>> nodes(RoutingContext context, Selection all) {
        if (!all.paged()) {
            return Future.succeededFuture(nodesByName(all).values());
        }
        SortedMap<String, Node> nodes = new TreeMap<>();
        return catalog.scans()
                .forEach(context, page -> {
                    addNodes(all.with(page), nodes);
                    catalog.scans().requireRoom((long) nodes.size() * NODE_BYTES);
                })
                .map(read -> withThisAgent(nodes).values());
    }

    private SortedMap<String, Node> nodesByName(Selection snapshot) {
        SortedMap<String, Node> nodes = new TreeMap<>();
        addNodes(snapshot, nodes);
        return withThisAgent(nodes);
    }

    private void addNodes(Selection some, SortedMap<String, Node> nodes) {
        entries(some).forEach(entry -> nodes.merge(entry.node().name(), entry.node(), CatalogRoutes::merged));
    }

    private SortedMap<String, Node> withThisAgent(SortedMap<String, Node> nodes) {
        nodes.putIfAbsent(
                agent.name(),
                new Node(agent.name(), agent.address().get(), agent.datacenter(), 1, new JsonObject(), false));
        return nodes;
    }

    private static Node merged(Node node, Node other) {
        boolean newer = other.index() > node.index();
        boolean becomesAgent = node.external() && !other.external();
        return newer || becomesAgent
                ? new Node(
                        node.name(),
                        becomesAgent ? other.address() : node.address(),
                        node.datacenter(),
                        Math.max(node.index(), other.index()),
                        other.meta().isEmpty() ? node.meta() : other.meta(),
                        node.external() && other.external())
                : node;
    }

    /** Finds a node by name or id. */
    private @Nullable Node find(Selection snapshot, String nameOrId) {
        return nodesByName(snapshot).values().stream()
                .filter(node -> isNamed(node, nameOrId))
                .findFirst()
                .orElse(null);
    }

    /** Creates each entry when it is needed. {@link Stream#flatMap} would create all entries of a service at once. */
    private Stream<ServiceEntry> entries(Selection snapshot) {
        Iterator<ServiceView> services = snapshot.services().iterator();
        Iterator<ServiceEntry> entries = new Iterator<>() {
            private Iterator<ServiceEntry> service = Collections.emptyIterator();

            @Override
            public boolean hasNext() {
                while (!service.hasNext() && services.hasNext()) {
                    service = entries(services.next()).iterator();
                }
                return service.hasNext();
            }

            @Override
            public ServiceEntry next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                return service.next();
            }
        };
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(entries, 0), false);
    }

    private Stream<ServiceEntry> entries(ServiceView view) {
        return view.instances().stream().map(instance -> entry(instance, view.index()));
    }

    /** There are no network coordinates, so {@code near} only moves the instances of its node to the front. */
    private Stream<ServiceEntry> nearFirst(RoutingContext context, ServiceView view) {
        String near = context.request().getParam("near", "");
        String node = near.equals("_agent") ? agent.name() : near;
        return view.instances().stream()
                .sorted(Comparator.comparing(instance -> !instance.agent().id().equalsIgnoreCase(node)))
                .map(instance -> entry(instance, view.index()));
    }

    private ServiceEntry entry(Instance instance, long index) {
        return ServiceEntry.of(instance, agent.datacenter(), index);
    }

    private Stream<ServiceEntry> entriesOf(Selection snapshot, String node) {
        return entries(snapshot).filter(entry -> isNamed(entry.node(), node));
    }

    private static boolean isNamed(Node node, String nameOrId) {
        return node.name().equalsIgnoreCase(nameOrId) || Node.id(node.name()).equals(nameOrId);
    }

    /** Selects instances that have all tags of the request, in any case. */
    private static Predicate<ServiceEntry> tags(RoutingContext context) {
        List<String> tags = context.request().params().getAll("tag").stream()
                .filter(tag -> !tag.isEmpty())
                .toList();
        return entry ->
                tags.stream().allMatch(tag -> entry.instance().tags().stream().anyMatch(tag::equalsIgnoreCase));
    }

    private static boolean hasNodeMeta(RoutingContext context) {
        return context.request().params().contains("node-meta");
    }

    private static Predicate<ServiceEntry> nodeMeta(RoutingContext context) {
        Predicate<Node> selected = withMeta(context);
        return entry -> selected.test(entry.node());
    }

    /** Selects the nodes with all pairs {@code key:value} of the parameter {@code node-meta}. */
    private static Predicate<Node> withMeta(RoutingContext context) {
        List<String[]> pairs = context.request().params().getAll("node-meta").stream()
                .map(pair -> pair.split(":", 2))
                .toList();
        return node -> pairs.isEmpty()
                || pairs.stream()
                        .allMatch(pair -> (pair.length == 2 ? pair[1] : "")
                                .equals(node.meta().getValue(pair[0])));
    }
}
