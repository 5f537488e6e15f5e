package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.query.Topic;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.Selection;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.agents.NodeList;
import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.TableSubscription;
import io.vertx.core.Future;
import io.vertx.ext.web.RoutingContext;
import java.lang.ref.WeakReference;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Combines the services with the list of nodes, and gives both one index. Nodes belong to the service {@code consul}: a request that
 * may not read it sees only this agent and the nodes of its services. Thread-safe.
 */
final class CatalogViews {
    private static final Nodes NO_NODES = new Nodes(Collections.emptySortedMap(), List.of(), 0, 0, false);

    private final Catalog catalog;
    /** Null for another site, of which only the nodes with instances are known. */
    private final @Nullable NodeList nodes;

    private final AgentInfo agent;

    /** Weak, so that instances that the table has dropped are not kept until the next request. */
    private WeakReference<CatalogView> last = new WeakReference<>(null);

    private Lookup.Version seen = new Lookup.Version(-1, 0, 0);
    private long seenChanges;
    private long index;

    CatalogViews(Catalog catalog, @Nullable NodeList nodes, AgentInfo agent) {
        this.catalog = catalog;
        this.nodes = nodes;
        this.agent = agent;
    }

    /** Returns the topic of all that a request may read. */
    Topic<CatalogView> topic(RoutingContext context) {
        return new Topic<>(() -> read(context), view -> view.version().index(), listener -> {
            TableSubscription ofServices = catalog.subscribe(listener);
            TableSubscription ofNodes = nodes == null ? () -> {} : nodes.subscribe(listener);
            return () -> {
                ofServices.close();
                ofNodes.close();
            };
        });
    }

    Future<CatalogView> read(RoutingContext context) {
        return ReadScope.of(ApiRequest.of(context))
                .allows(Nodes.SERVICE)
                .compose(allowed -> (nodes == null ? Future.succeededFuture(NO_NODES) : nodes.read())
                        .compose(hosts -> catalog.all(ApiRequest.of(context)).map(all -> view(all, hosts, allowed))));
    }

    @SuppressWarnings("ReferenceEquality") // encoded lists are shared by identity
    private synchronized CatalogView view(Selection all, Nodes hosts, boolean withNodes) {
        CatalogView known = last.get();
        if (withNodes && known != null && known.services() == all && known.hosts() == hosts.byName()) {
            return known;
        }
        Lookup.Version version = all.version();
        var shown = withNodes ? hosts.byName() : hosts.byName().subMap(agent.name(), agent.name() + '\0');
        List<Nodes.Server> servers = withNodes ? hosts.servers() : List.of();
        Lookup.Version ofBoth = new Lookup.Version(version.generation(), version.revision(), index(version, hosts));
        boolean incomplete = all.incomplete() || hosts.incomplete();
        CatalogView view = new CatalogView(all, shown, servers, agent.datacenter(), ofBoth, incomplete, null);
        if (withNodes) {
            last = new WeakReference<>(view);
        }
        return view;
    }

    /**
     * The two lists arrive in any order, and nodes can change without a revision. So each change gets an index above all that a client
     * can have.
     */
    private long index(Lookup.Version version, Nodes hosts) {
        long stored = Math.max(version.index(), hosts.revision());
        if (version.generation() > seen.generation()) {
            index = Math.max(version.index(), version.revision());
            seen = version;
        } else if (version.generation() < seen.generation()
                || version.index() < seen.index()
                || hosts.changes() < seenChanges) {
            // Another thread has read later lists. With a lower index, the client asks again.
            return Math.max(1, index - 1);
        } else if (version.index() > seen.index() || hosts.changes() > seenChanges) {
            index = Math.max(stored, Math.max(index, seen.revision()) + 1);
        }
        seen = new Lookup.Version(version.generation(), Math.max(version.revision(), seen.revision()), version.index());
        seenChanges = hosts.changes();
        return index;
    }
}
