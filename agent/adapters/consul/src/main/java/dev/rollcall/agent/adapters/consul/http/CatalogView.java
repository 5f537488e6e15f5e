package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.request.CommonParameters;
import dev.rollcall.agent.discovery.catalog.Selection;
import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.core.agents.Nodes.Agent;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.ext.web.RoutingContext;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.Spliterators;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * The services and the nodes that one request sees. An instance can name a node that is not among the hosts: that of an earlier
 * release, or of a user who may not write the record of a node.
 *
 * @param hosts by name, in any case
 * @param servers the instances of the service {@code consul}
 * @param listedNodes for a page of the store: the nodes of the pages before it; otherwise null
 */
record CatalogView(
        Selection services,
        SortedMap<String, Nodes.Host> hosts,
        List<Nodes.Server> servers,
        String datacenter,
        Lookup.Version version,
        boolean incomplete,
        @Nullable Set<String> listedNodes)
        implements Lookup.Result {

    /** Returns the view of other services. */
    CatalogView with(List<ServiceView> some) {
        return new CatalogView(services.with(some), hosts, servers, datacenter, version, incomplete, null);
    }

    /** Returns the function from each page of the store to its view, of which the first has the nodes; null if there are no pages. */
    @Nullable
    Function<List<ServiceView>, CatalogView> pages() {
        AtomicBoolean first = new AtomicBoolean(true);
        Set<String> listed = ConcurrentHashMap.newKeySet();
        Function<List<ServiceView>, CatalogView> ofPage = page -> {
            // A server is shown only with its host.
            SortedMap<String, Nodes.Host> shown = first.getAndSet(false) ? hosts : Collections.emptySortedMap();
            return new CatalogView(services.with(page), shown, servers, datacenter, version, incomplete, listed);
        };
        return services.paged() ? ofPage : null;
    }

    /** Returns all instances. Unless the request names a site, those of the sites to which a service fails over are among them. */
    Stream<ServiceEntry> entries(RoutingContext context) {
        return entries(listOf(context), instance -> true);
    }

    /** Returns those of {@link #entries(RoutingContext)} that are healthy, but get no traffic because of a split or a probe. */
    Stream<ServiceEntry> withheld(RoutingContext context) {
        return services.services().stream()
                .map(listOf(context))
                .filter(view -> view.instances().stream()
                                .filter(ServiceInstance::isEndpoint)
                                .count()
                        > view.endpoints().size())
                .flatMap(view -> SplitEntries.of(
                        view, () -> view.instances().stream().map(ServiceEntry.in(view, datacenter, view.index()))))
                .filter(ServiceEntry::withheld);
    }

    /** Selects among the instances of this site, because a node of another one can have the same name. */
    Stream<ServiceEntry> entries(Predicate<ServiceInstance> wanted) {
        return entries(UnaryOperator.identity(), wanted);
    }

    /** Creates each entry when it is needed. {@link Stream#flatMap} would create all entries of a service at once. */
    private Stream<ServiceEntry> entries(UnaryOperator<ServiceView> list, Predicate<ServiceInstance> wanted) {
        Iterator<ServiceView> views = services.services().iterator();
        var entries = new Spliterators.AbstractSpliterator<ServiceEntry>(Long.MAX_VALUE, 0) {
            private Iterator<ServiceEntry> service = serverEntries()
                    .filter(entry -> wanted.test(entry.instance()))
                    .iterator();

            @Override
            public boolean tryAdvance(Consumer<? super ServiceEntry> receiver) {
                while (!service.hasNext() && views.hasNext()) {
                    service = entriesOf(views.next(), list, wanted).iterator();
                }
                if (!service.hasNext()) {
                    return false;
                }
                receiver.accept(service.next());
                return true;
            }
        };
        return StreamSupport.stream(entries, false);
    }

    /** Returns those of {@link #entries(RoutingContext)} that belong to one service, without the servers. */
    Stream<ServiceEntry> entriesOf(RoutingContext context, ServiceView service) {
        return entriesOf(service, listOf(context), instance -> true);
    }

    private Stream<ServiceEntry> entriesOf(
            ServiceView service, UnaryOperator<ServiceView> list, Predicate<ServiceInstance> wanted) {
        ServiceView listed = list.apply(service);
        return listed.instances().stream().filter(wanted).map(ServiceEntry.in(listed, datacenter, service.index()));
    }

    private static UnaryOperator<ServiceView> listOf(RoutingContext context) {
        return CommonParameters.site(context).isEmpty() ? ServiceView::routed : UnaryOperator.identity();
    }

    /** Whether a service has only passing checks and withholds no instance, at this site and with its failover. */
    boolean passes(ServiceView service) {
        return service.failover().isEmpty()
                && service.endpoints().size() == service.instances().size()
                && entriesOf(service, UnaryOperator.identity(), instance -> true)
                        .allMatch(entry -> Check.worst(entry.checks()).equals(Check.PASSING));
    }

    private Stream<ServiceEntry> serverEntries() {
        return servers.stream()
                .filter(server -> hosts.containsKey(server.name()))
                .map(server -> ServiceEntry.ofServer(
                        server, Node.of(Objects.requireNonNull(hosts.get(server.name())), datacenter)));
    }

    /** Returns the nodes by name. */
    SortedMap<String, Node> nodes() {
        SortedMap<String, Node> nodes = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        hosts.forEach((name, host) -> nodes.put(name, Node.of(host, datacenter)));
        addOtherNodes(services.services(), nodes);
        return nodes;
    }

    /** Returns the nodes, without those of earlier pages. */
    Stream<Node> newNodes() {
        return nodes().values().stream().filter(node -> listedNodes == null || listedNodes.add(node.name()));
    }

    /** Adds the nodes that only instances name. */
    void addOtherNodes(List<ServiceView> some, SortedMap<String, Node> nodes) {
        // Most instances are on a node that is known already, and ignoring the case of names is slow.
        Set<String> settled = new HashSet<>(hosts.keySet());
        for (ServiceView view : some) {
            for (ServiceInstance instance : view.instances()) {
                String name = instance.node();
                if (!settled.contains(name) && addNode(instance, view.index(), nodes)) {
                    settled.add(name);
                }
            }
        }
    }

    /** Returns whether no other instance can replace the node of this one. */
    private boolean addNode(ServiceInstance instance, long index, SortedMap<String, Node> nodes) {
        boolean ofAgent = !instance.details().external();
        Node node = nodes.compute(
                instance.node(),
                (name, known) -> known == null || (ofAgent && known.agent() == Agent.NONE && !hosts.containsKey(name))
                        ? Node.of(instance, datacenter, index)
                        : known);
        return node.agent() != Agent.NONE;
    }
}
