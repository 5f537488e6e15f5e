package dev.rollcall.agent.http.consul;

import dev.rollcall.agent.base.Booleans;
import dev.rollcall.agent.base.Version;
import dev.rollcall.agent.http.StoreErrors;
import dev.rollcall.agent.http.consul.TableQueries.Elements;
import dev.rollcall.agent.http.consul.common.CommonParameters;
import dev.rollcall.agent.http.consul.common.ConsulResponse;
import dev.rollcall.net.Authority;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Routes {@code /v1/status}, {@code /v1/agent/self} and {@code /v1/agent/members}: this agent and its cluster. */
final class ClusterRoutes {
    /** Clients query the leader every few seconds, and each list of the members queries all of them. */
    private static final long CACHE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int SERF_PORT = 8301;
    private static final Elements<JsonObject> MEMBERS = new Elements<>(Schema.MEMBERS, member -> member);

    private final AgentInfo agent;
    private final CatalogRoutes catalog;
    private final TableQueries queries;
    private @Nullable Future<JsonArray> cached;
    private long cachedAtNanos;

    ClusterRoutes(AgentInfo agent, CatalogRoutes catalog, TableQueries queries) {
        this.agent = agent;
        this.catalog = catalog;
        this.queries = queries;
    }

    void leader(RoutingContext context) {
        CommonParameters.requireDatacenter(context, agent.datacenter());
        members(context, members -> {
            for (JsonObject member : members) {
                if (Boolean.TRUE.equals(member.getBoolean("leader"))) {
                    ConsulResponse.json(context, peerAddress(member));
                    return;
                }
            }
            ConsulResponse.json(context, "");
        });
    }

    void peers(RoutingContext context) {
        CommonParameters.requireDatacenter(context, agent.datacenter());
        members(context, members -> {
            JsonArray peers = new JsonArray();
            for (JsonObject member : members) {
                if ("voter".equals(member.getString("role"))) {
                    peers.add(peerAddress(member));
                }
            }
            ConsulResponse.json(context, peers);
        });
    }

    /** The members of the cluster, and the agents that have registered services. */
    void members(RoutingContext context) {
        boolean onlyServers =
                Boolean.TRUE.equals(Booleans.parse(context.request().getParam("wan", "")));
        members(
                context,
                members -> TableQueries.read(context, catalog.allNodes(context), nodes -> {
                    List<JsonObject> all = new ArrayList<>();
                    TreeSet<String> listed = new TreeSet<>();
                    for (JsonObject member : members) {
                        String name = member.getString("name");
                        if (listed.add(name)) {
                            all.add(member(name, peerHost(member), "consul"));
                        }
                    }
                    for (Node node : nodes) {
                        if (!onlyServers && !node.external() && listed.add(node.name())) {
                            all.add(member(node.name(), node.address(), "node"));
                        }
                    }
                    queries.select(
                            context, MEMBERS, all::stream, found -> ConsulResponse.json(context, found.toList()));
                }));
    }

    void self(RoutingContext context) {
        ConsulResponse.json(
                context,
                new JsonObject()
                        .put(
                                "Config",
                                new JsonObject()
                                        .put("Datacenter", agent.datacenter())
                                        .put("PrimaryDatacenter", agent.datacenter())
                                        .put("NodeName", agent.name())
                                        .put("NodeID", Node.id(agent.name()))
                                        .put("Server", agent.server().getAsBoolean())
                                        .put("Revision", "rollcall-" + Version.ROLLCALL)
                                        .put("Version", Version.CONSUL))
                        .put("DebugConfig", new JsonObject())
                        .putNull("Coord")
                        .put(
                                "Member",
                                member(
                                        agent.name(),
                                        agent.address().get(),
                                        agent.server().getAsBoolean() ? "consul" : "node"))
                        .put("Stats", new JsonObject())
                        .put("Meta", new JsonObject()));
    }

    private JsonObject member(String name, String address, String role) {
        return new JsonObject()
                .put("Name", name)
                .put("Addr", address)
                .put("Port", SERF_PORT)
                .put(
                        "Tags",
                        new JsonObject()
                                .put("dc", agent.datacenter())
                                .put("id", Node.id(name))
                                .put("role", role))
                .put("Status", 1)
                .put("ProtocolMin", 1)
                .put("ProtocolMax", 5)
                .put("ProtocolCur", 2)
                .put("DelegateMin", 2)
                .put("DelegateMax", 5)
                .put("DelegateCur", 4);
    }

    private void members(RoutingContext context, Consumer<List<JsonObject>> respond) {
        // A cached future completes on the event loop of an earlier request.
        Context eventLoop = context.vertx().getOrCreateContext();
        members()
                .onComplete(members -> eventLoop.runOnContext(ignored -> {
                    if (members.succeeded()) {
                        respond.accept(members.result().stream()
                                .map(JsonObject.class::cast)
                                .toList());
                    } else if (StoreErrors.isDenied(members.cause())) {
                        context.fail(members.cause());
                    } else {
                        ConsulResponse.error(
                                context,
                                500,
                                "No cluster leader: the member list is not available: "
                                        + members.cause().getMessage());
                    }
                }));
    }

    private synchronized Future<JsonArray> members() {
        Future<JsonArray> current = cached;
        if (current == null || System.nanoTime() - cachedAtNanos > CACHE_NANOS) {
            current = agent.members().get();
            cached = current;
            cachedAtNanos = System.nanoTime();
        }
        return current;
    }

    private static String peerHost(JsonObject member) {
        String address = peerAddress(member);
        try {
            return Authority.parse(address).host();
        } catch (IllegalArgumentException noTcpUrl) {
            return address;
        }
    }

    /** Returns host and port of the first peer URL. */
    private static String peerAddress(JsonObject member) {
        JsonArray urls = member.getJsonArray("peerUrls");
        return urls.isEmpty() ? "" : urls.getString(0).replaceFirst("^[a-z]+://", "");
    }
}
