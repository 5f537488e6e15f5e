package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.agent.discovery.catalog.names.NameCatalog;
import dev.rollcall.agent.transport.http.request.VoterClient;
import dev.rollcall.registry.core.agents.NodeList;
import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.core.table.AllServices;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * The indexes for DNS, with nodes. An agent that does not hold all services asks a voter, so that it need not follow all agents.
 * Thread-safe.
 */
final class NodeSearch implements NameCatalog {
    private static final long TIMEOUT_MS = 2_000;
    private static final long KEPT_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final int MAX_KEPT = 256;
    private static final int MAX_RUNNING = 8;

    private final AllServices table;
    private final NameCatalog local;
    private final Catalog catalog;
    private final NodeList nodes;
    private final VoterClient voter;
    private final EventLoop loop;

    // Confined to the loop.
    private final Map<String, Answer> kept = new HashMap<>();
    private int running;

    private record Answer(Future<List<ServiceInstance>> node, long askedNanos) {}

    NodeSearch(AllServices table, Catalog catalog, NodeList nodes, VoterClient voter, EventLoop loop) {
        this.table = table;
        this.local = NameCatalog.of(table);
        this.catalog = catalog;
        this.nodes = nodes;
        this.voter = voter;
        this.loop = loop;
    }

    @Override
    public Future<List<ServiceInstance>> at(String address) {
        if (catalog.isLocal() || table.status().isOutdated()) {
            return local.at(address);
        }
        return catalog.search(new InstanceSearch(InstanceSearch.By.ADDRESS, address))
                .otherwise(List.of())
                .compose(found -> found.isEmpty() ? local.at(address) : Future.succeededFuture(found));
    }

    @Override
    public Future<Boolean> hasTag(String tag) {
        return catalog.isLocal()
                ? local.hasTag(tag)
                : catalog.search(new InstanceSearch(InstanceSearch.By.TAG, tag)).map(found -> !found.isEmpty());
    }

    /** If none responds, the cause may be their published URLs. */
    @Override
    public Future<List<ServiceInstance>> servers() {
        return nodes.servers()
                .map(all -> all.stream()
                        .filter(server -> server.responds() || all.stream().noneMatch(Nodes.Server::responds))
                        .map(Nodes.Server::instance)
                        .toList());
    }

    @Override
    public Future<List<ServiceInstance>> node(String name) {
        return catalog.isLocal() ? find(name) : loop.call(() -> remote(name));
    }

    private Future<List<ServiceInstance>> find(String name) {
        return nodes.read().compose(all -> {
            Nodes.Host host = all.byName().get(name);
            return host != null && !host.address().isEmpty()
                    ? Future.succeededFuture(
                            instance(host.address(), host.state().meta()))
                    : catalog.search(new InstanceSearch(InstanceSearch.By.AGENT, name))
                            .map(found -> found.isEmpty() ? found : instance(found.get(0)));
        });
    }

    private Future<List<ServiceInstance>> remote(String name) {
        long now = loop.nanoTime();
        Answer known = kept.get(name);
        if (known != null && now - known.askedNanos() < KEPT_NANOS) {
            return known.node();
        }
        if (running >= MAX_RUNNING) {
            throw new CatalogException("too many searches for nodes (limit " + MAX_RUNNING + ")");
        }
        if (kept.size() >= MAX_KEPT) {
            kept.clear();
        }
        running++;
        Future<List<ServiceInstance>> node = loop.withTimeout(TIMEOUT_MS, ask(name))
                .andThen(done -> running--)
                .recover(noVoter -> find(name));
        kept.put(name, new Answer(node, now));
        return node;
    }

    private Future<List<ServiceInstance>> ask(String name) {
        // The filter leaves out the services.
        String uri = "/v1/catalog/node/"
                + URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20") + "?filter=ID+is+empty";
        return voter.get(uri, TIMEOUT_MS)
                .timeout(TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .map(body -> {
                    if (!(body.toJsonValue() instanceof JsonObject json)) {
                        return List.of();
                    }
                    JsonReader node = new JsonReader(json).child("Node");
                    Map<String, String> meta = new TreeMap<>(node.textMap("Meta"));
                    // Consul's API adds these to each agent.
                    meta.keySet().removeAll(Set.of("consul-network-segment", "consul-version"));
                    return instance(node.text("Address"), meta);
                });
    }

    private static List<ServiceInstance> instance(ServiceInstance onNode) {
        InstanceDetails details = onNode.details();
        String address = details.agentAddress().isEmpty() ? onNode.address() : details.agentAddress();
        return instance(address, NodeState.decode(details.node()).meta());
    }

    private static List<ServiceInstance> instance(String address, Map<String, String> meta) {
        return address.isEmpty()
                ? List.of()
                : List.of(ServiceInstance.builder("node", "node", new AgentIdentity("node", 0))
                        .address(address, 0)
                        .meta(meta)
                        .build());
    }
}
