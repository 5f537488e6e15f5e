package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.query.Schema;
import dev.rollcall.agent.adapters.consul.http.query.TableQueries;
import dev.rollcall.agent.adapters.consul.http.query.TableQueries.Elements;
import dev.rollcall.agent.adapters.consul.http.request.CommonParameters;
import dev.rollcall.agent.adapters.consul.http.request.ConsulResponse;
import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.client.syntax.Authority;
import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.registry.platform.process.Version;
import dev.rollcall.registry.platform.settings.Booleans;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Routes {@code /v1/status}, {@code /v1/agent/self}, {@code members} and {@code join}: this agent and its cluster. */
final class ClusterRoutes {
    /** Clients query the leader every few seconds, and each list of the members queries all of them. */
    private static final long CACHE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int SERF_PORT = 8301;

    // Statuses of a member.
    private static final int ALIVE = 1;
    private static final int FAILED = 4;
    private static final Elements<JsonObject> MEMBERS = new Elements<>(Schema.MEMBERS, member -> member);

    private final AgentInfo agent;
    private final NodeRoutes catalog;
    private @Nullable Future<JsonArray> cached;
    private long cachedAtNanos;

    ClusterRoutes(AgentInfo agent, NodeRoutes catalog) {
        this.agent = agent;
        this.catalog = catalog;
    }

    void leader(RoutingContext context) {
        sendAddresses(context, "leader", true, found -> found.findFirst().orElse(""));
    }

    void peers(RoutingContext context) {
        sendAddresses(context, "role", "voter", Stream::toList);
    }

    /** Responds with the peer addresses of the members whose field has a value. */
    private void sendAddresses(RoutingContext context, String field, Object value, Function<Stream<String>, ?> body) {
        CommonParameters.requireDatacenter(context, agent.sites().get());
        members(context, members -> {
            Stream<JsonObject> found = members.stream().filter(member -> value.equals(member.getValue(field)));
            ConsulResponse.json(context, body.apply(found.map(ClusterRoutes::peerAddress)));
        });
    }

    /** The members of the cluster, and the other agents. */
    void members(RoutingContext context) {
        boolean onlyServers =
                Boolean.TRUE.equals(Booleans.parse(context.request().getParam("wan", "")));
        Consumer<List<JsonObject>> respond = members -> TableQueries.read(context, catalog.allNodes(context), nodes -> {
            Map<String, Node> agents = new LinkedHashMap<>();
            nodes.stream()
                    .filter(node -> node.agent() != Nodes.Agent.NONE)
                    .forEach(node -> agents.put(node.name(), node));
            agents.putIfAbsent(agent.name(), agent.node());
            Map<String, JsonObject> all = new LinkedHashMap<>();
            for (JsonObject member : members) {
                String name = member.getString("name");
                Node unlisted =
                        new Node(name, peerHost(member), agent.datacenter(), 1, NodeState.NONE, Nodes.Agent.ALIVE);
                all.putIfAbsent(name, member(agents.getOrDefault(name, unlisted), true));
            }
            if (!onlyServers) {
                agents.forEach((name, node) -> all.putIfAbsent(name, member(node, false)));
            }
            catalog.send(context, MEMBERS, all.values().stream());
        });
        members(context, respond);
    }

    /** There is nothing to join, so this succeeds only for an agent that belongs to the cluster. */
    void join(RoutingContext context) {
        String target = context.pathParam("address");
        String host = target.replaceFirst(":[0-9]+$", "").replaceAll("^\\[|]$", "");
        TableQueries.read(context, catalog.allNodes(context), nodes -> {
            Stream<Node> agents = nodes.stream().filter(node -> node.agent() == Nodes.Agent.ALIVE);
            if (agents.noneMatch(node -> List.of(host, target).contains(node.address()) || node.isNamed(host))) {
                throw new RejectedException(
                        400, "that host is no agent of this cluster: an agent joins with its flag --join");
            }
            context.response().end();
        });
    }

    void self(RoutingContext context) {
        Node node = agent.node();
        boolean server = agent.server().getAsBoolean();
        JsonObject config = JsonObject.of("Datacenter", agent.datacenter())
                .put("PrimaryDatacenter", agent.datacenter())
                .put("NodeName", agent.name())
                .put("NodeID", node.id())
                .put("Server", server)
                .put("Revision", "rollcall-" + Version.ROLLCALL)
                .put("Version", Version.CONSUL);
        JsonObject self = JsonObject.of("Config", config)
                .put("DebugConfig", debugConfig(node, server))
                .putNull("Coord")
                .put("Member", member(node, server))
                .put("Stats", new JsonObject())
                .put("Meta", node.meta());
        ConsulResponse.json(context, self);
    }

    /** The settings that Nomad reads. Port -1 means that there is no such listener. */
    private JsonObject debugConfig(Node node, boolean server) {
        List<HostPort> dns = agent.dnsAddresses();
        Stream<String> dnsUrls = dns.stream().flatMap(at -> Stream.of("tcp://" + at, "udp://" + at));
        return JsonObject.of("Datacenter", agent.datacenter())
                .put("NodeName", node.name())
                .put("ServerMode", server)
                .put("AdvertiseAddrLAN", node.address())
                .put("SerfAdvertiseAddrLAN", "tcp://" + new Authority(node.address(), SERF_PORT))
                .put("ConnectEnabled", false)
                .put("GRPCPort", -1)
                .put("GRPCTLSPort", -1)
                .put("DNSDomain", agent.dnsDomain() + ".")
                .put("DNSPort", dns.isEmpty() ? -1 : dns.get(0).port())
                .put("DNSAddrs", new JsonArray(dnsUrls.toList()));
    }

    private JsonObject member(Node node, boolean server) {
        JsonObject tags = JsonObject.of("build", Version.CONSUL + ":rollcall")
                .put("dc", agent.datacenter())
                .put("id", node.id())
                .put("role", server ? "consul" : "node")
                .put("segment", "")
                .put("vsn", "2");
        return JsonObject.of("Name", node.name(), "Addr", node.address(), "Port", SERF_PORT, "Tags", tags)
                .put("Status", node.agent() == Nodes.Agent.ALIVE ? ALIVE : FAILED)
                .mergeIn(JsonObject.of("ProtocolMin", 1, "ProtocolMax", 5, "ProtocolCur", 2))
                .mergeIn(JsonObject.of("DelegateMin", 2, "DelegateMax", 5, "DelegateCur", 4));
    }

    private void members(RoutingContext context, Consumer<List<JsonObject>> respond) {
        // A cached future completes on the event loop of an earlier request.
        VertxEventLoop.completeOn(context.vertx().getOrCreateContext(), members())
                .onSuccess(all ->
                        respond.accept(all.stream().map(JsonObject.class::cast).toList()))
                .onFailure(cause -> {
                    String text = "No cluster leader: the member list is not available: " + cause.getMessage();
                    context.fail(StoreErrors.isDenied(cause) ? cause : new RejectedException(500, text));
                });
    }

    private synchronized Future<JsonArray> members() {
        if (cached == null || System.nanoTime() - cachedAtNanos > CACHE_NANOS) {
            cached = agent.members().get();
            cachedAtNanos = System.nanoTime();
        }
        return cached;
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
