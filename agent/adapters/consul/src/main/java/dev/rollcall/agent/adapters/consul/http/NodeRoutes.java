package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.query.PerService;
import dev.rollcall.agent.adapters.consul.http.query.Schema;
import dev.rollcall.agent.adapters.consul.http.query.TableQueries;
import dev.rollcall.agent.adapters.consul.http.query.TableQueries.Elements;
import dev.rollcall.agent.adapters.consul.http.request.ConsulResponse;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.PagedList;
import dev.rollcall.agent.transport.http.Bodies;
import dev.rollcall.agent.transport.http.ListResponses;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import io.vertx.core.json.Json;
import io.vertx.ext.web.RoutingContext;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The routes of {@code /v1/catalog} and {@code /v1/health} that list nodes, or services and checks by node. */
record NodeRoutes(
        Catalog catalog,
        CatalogViews views,
        TableQueries queries,
        CheckDefinitions definitions,
        PerService<Boolean> passing) {
    private static final Elements<ServiceEntry> SERVICES = new Elements<>(Schema.SERVICES, ServiceEntry::serviceJson);
    private static final Elements<Node> NODES = new Elements<>(Schema.NODES, Node::json);
    static final Elements<Check> CHECKS = new Elements<>(Schema.CHECKS, Check::json);

    /** Memory of a node with its name and address in a map. */
    private static final int NODE_BYTES = 200;

    void nodes(RoutingContext context) {
        Predicate<Node> selected = Node.withMeta(RequestHead.of(context));
        Function<Collection<Node>, Stream<Node>> shown = all -> all.stream().filter(selected);
        TableQueries.checkFilter(context, NODES);
        queries.await(context, views.topic(context), view -> {
            if (view.services().paged()) {
                TableQueries.read(context, nodes(context, view), nodes -> send(context, NODES, shown.apply(nodes)));
            } else {
                queries.list(
                        context, view, NODES, () -> shown.apply(view.nodes().values()));
            }
        });
    }

    /** Returns all nodes. */
    Future<Collection<Node>> allNodes(RoutingContext context) {
        return views.read(context).compose(view -> nodes(context, view));
    }

    private Future<Collection<Node>> nodes(RoutingContext context, CatalogView view) {
        SortedMap<String, Node> nodes = view.nodes();
        if (!view.services().paged()) {
            return Future.succeededFuture(nodes.values());
        }
        return catalog.scans()
                .forEach(ApiRequest.of(context), page -> {
                    view.addOtherNodes(page, nodes);
                    catalog.scans().requireRoom((long) nodes.size() * NODE_BYTES);
                })
                .map(read -> nodes.values());
    }

    void node(RoutingContext context) {
        // A record of another service can claim the same node and id, and must not replace this one in the object.
        Set<String> ids = ConcurrentHashMap.newKeySet();
        Function<ServiceEntry, String> key = entry -> {
            String id = entry.id();
            while (!ids.add(id)) {
                id += "/" + entry.instance().service() + "/" + entry.instance().id();
            }
            return id;
        };
        servicesOfNode(context, "null", "{", entry -> Json.encode(key.apply(entry)) + ":", "}");
    }

    void nodeServices(RoutingContext context) {
        servicesOfNode(context, "{\"Node\":null,\"Services\":[]}", "[", entry -> "", "]");
    }

    /**
     * Sends a node and its services, which are enclosed in {@code open} and {@code close}.
     *
     * @param unknown response for an unknown node
     */
    private void servicesOfNode(
            RoutingContext context, String unknown, String open, Function<ServiceEntry, String> key, String close) {
        String space = context.request().params().contains("pretty") ? "\n  " : "";
        withNode(context, SERVICES, (node, view) -> {
            if (node == null) {
                ConsulResponse.jsonHead(context).end(Bodies.of(context, unknown));
                return;
            }
            String head = "{\"Node\":" + node.json().encode() + ",\"Services\":" + open;
            ListResponses.Format<ServiceEntry> format = new ListResponses.Format<>(
                    head, entry -> space + key.apply(entry) + entry.serviceJson(), close + "}");
            queries.sendMatching(context, SERVICES, format, view.entries(isOn(node.name())));
        });
    }

    void checksOfNode(RoutingContext context) {
        withNode(context, CHECKS, (node, view) -> {
            if (node == null) {
                send(context, CHECKS, Stream.empty());
                return;
            }
            definitions.read(context, view, read -> {
                Stream<Check> ofServices = checks(view.entries(isOn(node.name())), read);
                send(context, CHECKS, Stream.concat(node.checks().stream(), ofServices));
            });
        });
    }

    private static Stream<Check> checks(Stream<ServiceEntry> entries, Map<String, String> definitions) {
        return entries.flatMap(entry -> entry.with(definitions).checks().stream());
    }

    <T> void send(RoutingContext context, Elements<T> elements, Stream<T> all) {
        queries.sendMatching(context, elements, TableQueries.format(RequestHead.of(context), elements), all);
    }

    /** Responds with a JSON array about all services, from pages of the store if this agent does not hold them. */
    <T> void listAll(
            RoutingContext context,
            Elements<T> elements,
            BiFunction<CatalogView, Map<String, String>, Stream<T>> content) {
        TableQueries.checkFilter(context, elements);
        queries.await(context, views.topic(context), view -> {
            Function<List<ServiceView>, CatalogView> pages = view.pages();
            if (pages == null) {
                definitions.read(context, view, read -> {
                    Object state = read.isEmpty() ? view : read;
                    queries.list(context, state, elements, () -> content.apply(view, read));
                });
            } else {
                Function<List<ServiceView>, Future<List<T>>> ofPage =
                        page -> queries.matching(context, elements, content.apply(pages.apply(page), Map.of()));
                queries.send(context, new PagedList<>(TableQueries.format(RequestHead.of(context), elements), ofPage));
            }
        });
    }

    private static Predicate<ServiceInstance> isOn(String node) {
        return instance -> instance.node().equalsIgnoreCase(node);
    }

    /** Passes on the node with the name or the id in the path, or null, and a view in memory that has all its instances. */
    private void withNode(
            RoutingContext context, Elements<?> elements, BiConsumer<@Nullable Node, CatalogView> respond) {
        String nameOrId = context.pathParam("name");
        TableQueries.checkFilter(context, elements);
        queries.await(context, views.topic(context), view -> {
            Optional<Node> listed = Stream.concat(
                            Stream.ofNullable(view.hosts().get(nameOrId)), view.hosts().values().stream())
                    .map(host -> Node.of(host, view.datacenter()))
                    .filter(node -> node.isNamed(nameOrId))
                    .findFirst();
            Predicate<ServiceInstance> wanted = listed.isPresent() || nameOrId.length() != Node.ID_LENGTH
                    ? isOn(listed.map(Node::name).orElse(nameOrId))
                    : instance -> Node.of(instance, view.datacenter(), 0).isNamed(nameOrId);
            TableQueries.read(context, inMemory(context, view, wanted), some -> {
                Stream<Node> ofInstances = some.entries(wanted).map(ServiceEntry::node);
                respond.accept(listed.or(ofInstances::findFirst).orElse(null), some);
            });
        });
    }

    private Future<CatalogView> inMemory(RoutingContext context, CatalogView view, Predicate<ServiceInstance> wanted) {
        if (!view.services().paged()) {
            return Future.succeededFuture(view);
        }
        List<ServiceView> found = new ArrayList<>();
        AtomicLong bytes = new AtomicLong();
        Consumer<ServiceInstance> keep = instance -> {
            catalog.scans().requireRoom(bytes.addAndGet(instance.heapBytes()));
            found.add(ServiceView.of(instance.service(), view.services().index(), List.of(instance)));
        };
        Consumer<ServiceView> search =
                service -> service.instances().stream().filter(wanted).forEach(keep);
        return catalog.scans()
                .forEach(ApiRequest.of(context), page -> page.forEach(search))
                .map(read -> view.with(found));
    }

    void checksInState(RoutingContext context) {
        String state = context.pathParam("state");
        if (!List.of("any", Check.PASSING, Check.WARNING, Check.CRITICAL).contains(state)) {
            throw new RejectedException(400, "Invalid check state: use any, passing, warning or critical");
        }
        Predicate<Node> selected = Node.withMeta(RequestHead.of(context));
        listAll(context, CHECKS, (view, read) -> {
            Stream<Check> ofNodes = view.newNodes().filter(selected).flatMap(node -> node.checks().stream());
            Predicate<ServiceEntry> onSelected = entry -> selected.test(entry.node());
            CatalogView some = state.equals(Check.WARNING) || state.equals(Check.CRITICAL) ? withTrouble(view) : view;
            Stream<Check> withheld = some.withheld(context).filter(onSelected).map(Check::ofWithheld);
            Stream<Check> ofServices = checks(some.entries(context).filter(onSelected), read);
            return Stream.concat(ofNodes, Stream.concat(ofServices, withheld))
                    .filter(check -> state.equals("any") || check.status().equals(state));
        });
    }

    /** Leaves out the services that have only passing checks. */
    private CatalogView withTrouble(CatalogView all) {
        List<ServiceView> services = all.services().services();
        List<Boolean> passes = passing.of(services, all::passes);
        return all.with(IntStream.range(0, services.size())
                .filter(at -> !passes.get(at))
                .mapToObj(services::get)
                .toList());
    }
}
