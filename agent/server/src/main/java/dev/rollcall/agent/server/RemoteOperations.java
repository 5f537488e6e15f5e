package dev.rollcall.agent.server;

import dev.rollcall.agent.adapters.http.discovery.AgentListRoutes;
import dev.rollcall.agent.adapters.http.discovery.SecurityView;
import dev.rollcall.agent.adapters.http.instances.InstanceRoutes;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.registration.ExternalRegistrar;
import dev.rollcall.agent.discovery.registration.Registrar;
import dev.rollcall.agent.discovery.registration.Rules;
import dev.rollcall.agent.discovery.sites.SiteConnector;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.ConfiguredRole;
import dev.rollcall.agent.server.config.flags.OpenListeners;
import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.registry.core.Registry;
import dev.rollcall.registry.core.agents.AgentList;
import dev.rollcall.registry.core.agents.AgentRecord;
import dev.rollcall.registry.core.agents.NodeList;
import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.core.agents.ServerList;
import dev.rollcall.registry.core.agents.VanishedAgents;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.history.ActiveFailovers;
import dev.rollcall.registry.core.history.Deletions;
import dev.rollcall.registry.core.history.History;
import dev.rollcall.registry.core.imports.AbandonedImports;
import dev.rollcall.registry.core.imports.keys.FrameworkKeys;
import dev.rollcall.registry.core.imports.sites.SiteImporters;
import dev.rollcall.registry.core.register.InstanceRequests;
import dev.rollcall.registry.core.register.LocalModes;
import dev.rollcall.registry.core.register.LocalNode;
import dev.rollcall.registry.core.register.LocalServices;
import dev.rollcall.registry.core.register.Presence;
import dev.rollcall.registry.core.register.external.ExternalChecker;
import dev.rollcall.registry.core.register.external.ExternalNodes;
import dev.rollcall.registry.core.register.external.ExternalServices;
import dev.rollcall.registry.core.register.heartbeat.HeartbeatInstances;
import dev.rollcall.registry.core.store.HostLookup;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.Sites;
import dev.rollcall.registry.core.table.StandaloneTable;
import dev.rollcall.registry.core.table.TableStatus;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.platform.heap.HeapPool;
import dev.rollcall.registry.platform.heap.HeapPool.Part;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.registry.platform.process.Version;
import dev.rollcall.registry.platform.settings.HttpUrl;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Connects the parts with which any agent sees and changes the others: external services, overrides and the list of agents. The
 * agent that records the history also checks the external services and notes which agents have vanished.
 */
final class RemoteOperations {
    private final AgentConfig config;
    private final AgentRole role;
    private final History history;
    private final KeyValue reader;
    private final ExternalRegistrar external;
    private final NodeList nodes;
    private final LocalNode node;
    private final Presence presence;
    private final SiteImporters sites;
    private final Deletions deletions;
    private final HeartbeatInstances heartbeats;
    private final Registrar registrar;
    private final InstanceRoutes instanceRoutes;
    private final AgentListRoutes agentRoutes;
    private @Nullable Future<Boolean> votersImport;

    /**
     * The views of the store that an agent has.
     *
     * @param own as the user of the agent
     * @param reader as the user that reads the services
     * @param heartbeats like {@code own}, with another stream of renewals
     * @param members returns the members as {@code /v1/members} does
     */
    record Stores(KeyValue own, KeyValue reader, KeyValue heartbeats, Supplier<Future<JsonArray>> members) {}

    RemoteOperations(
            Vertx vertx,
            AgentConfig config,
            AgentRole role,
            Registry registry,
            History history,
            Stores stores,
            Supplier<Nodes.Host> self,
            Gate gate,
            Metrics metrics) {
        this.config = config;
        this.role = role;
        this.history = history;
        this.reader = stores.reader();
        EventLoop loop = new VertxEventLoop(vertx);
        EndpointTable table = registry.table();
        LocalServices services = registry.services();
        long maxBytes = HeapShares.ofThisProcess().agentListBytes();
        ExternalServices definitions = new ExternalServices(loop, reader, table.all(), table.barrier());
        ExternalChecker checker = new ExternalChecker(services.external(), definitions);
        VanishedAgents agents = new VanishedAgents(loop, stores.own(), maxBytes);
        HeapPool pool = HeapPool.ofThisProcess();
        pool.add(Part.EXTERNAL_SERVICES, checker::heapBytes);
        pool.add(Part.AGENTS, agents::heapBytes);
        history.preferMembers(role::holdsStore, this::membersAreAgents);
        // A full store can cost external instances their records, which only an elected agent writes again.
        history.electAlsoIf(definitions::exist);
        history.whileRecorder(checker::start, checker::stop);
        history.whileRecorder(elected -> agents.start(), agents::stop);
        AbandonedImports imports = new AbandonedImports(loop, stores.own());
        history.whileRecorder(elected -> imports.start(), imports::stop);
        FrameworkKeys frameworks = frameworks(loop, stores.own(), table, services.modes(), gate);
        pool.add(Part.FRAMEWORK_KEYS, frameworks::heapBytes);
        history.electAlsoForRules(reader);
        history.whileRecorder(frameworks::start, frameworks::stop);
        ActiveFailovers failovers = new ActiveFailovers(new TimedStore(loop, stores.own()), table.all());
        history.whileRecorder(failovers::start, failovers::stop);
        this.deletions = new Deletions(
                new TimedStore(loop, stores.own()), () -> role.holdsStore() || history.isRecorder(), history::offer);
        history.whileRecorder(elected -> deletions.start(), () -> {});
        this.sites = importers(loop, stores.own(), table.sites());
        String user = Objects.requireNonNullElse(config.agentUser(), "");
        String zone = config.discovery().zone();
        Supplier<String> roleName = () -> role.holdsStore() ? "voter" : "client";
        Presence.Self listed = new Presence.Self(user, zone, Version.ROLLCALL, roleName);
        this.presence = services.newPresence(table.uses(), table::expireUses, listed);
        security(config).follow(vertx, presence::setTrust);
        String agent = config.identity().agentId();
        InstanceRequests requests =
                new InstanceRequests(loop, reader, agent, services.instances(), services.modes(), table.barrier());
        this.heartbeats = new HeartbeatInstances(
                loop,
                stores.heartbeats(),
                reader,
                table.barrier(),
                table.review().prober());
        var local = new Registrar.Local(
                services.instances(),
                services.registrar(),
                services.checks(),
                services.modes(),
                services.node(),
                services.site());
        this.registrar = new Registrar(local, table, table.barrier(), requests, heartbeats, agent, zone);
        Supplier<Future<JsonArray>> members = () -> membersAreAgents()
                .compose(yes -> yes ? stores.members().get() : Future.succeededFuture(new JsonArray()));
        if (!config.discovery().datacenter().isEmpty()) {
            services.site().expect(config.discovery().datacenter(), reader);
            if (role.holdsStore()) {
                table.status().ready().onSuccess(ready -> services.site().nameCluster(stores.own()));
            }
        }
        this.agentRoutes = new AgentListRoutes(
                new AgentList(reader, loop::currentTimeMillis, maxBytes),
                presence,
                members,
                table,
                table.status(),
                gate);
        this.node = services.node();
        this.nodes = new NodeList(
                loop, reader, new ServerList(members, loop::nanoTime), self, table.status()::isOutdated, maxBytes);
        this.external =
                new ExternalRegistrar(registrar, definitions, new ExternalNodes(loop, reader, definitions), nodes);
        this.instanceRoutes = new InstanceRoutes(registrar, external, new Rules(table, table.barrier()), gate);
        metrics.gauge("rollcall_agents_alive", agents::alive)
                .help("Agents that renew their lease; 0 unless this agent records the history.");
        metrics.gauge("rollcall_agents_vanished", agents::vanished)
                .help(
                        "Agents that have ended without a shutdown in the last hour; 0 unless this agent records the history.");
        metrics.gauge("rollcall_external_services_unchecked", checker::leftOut)
                .help(
                        "Definitions of external services that are invalid or exceed a limit; 0 unless this agent records the history.");
        metrics.gauge("rollcall_heartbeat_ports", heartbeats::guardedPorts)
                .help("Ports of Eureka's clients that this agent has reached, and keeps probing.");
        metrics.counter("rollcall_heartbeat_ports_closed_total", heartbeats::closedPorts)
                .help(
                        "Instances of Eureka's clients that this agent has taken out of traffic because their process had ended.");
        metrics.gauge("rollcall_adopted_keys_skipped", frameworks::skipped)
                .help("Keys below adopted prefixes that are no instances; 0 unless this agent records the history.");
        metrics.gauge("rollcall_framework_keys_bytes", frameworks::heapBytes)
                .help("Memory of the keys that are adopted or published; 0 unless this agent records the history.");
        metrics.gauge("rollcall_imports_abandoned", imports::count)
                .help("Sources of imported instances whose sync is gone; 0 unless this agent records the history.");
    }

    static SecurityView security(AgentConfig config) {
        AgentConfig.Listen listen = config.listen();
        AgentConfig.Cluster cluster = config.cluster();
        AgentConfig.Tls tls = config.tls();
        List<HttpUrl> peerUrls = cluster.listenPeerUrls().isEmpty() && tls.peers() == null
                ? cluster.bootstrap().initialAdvertisePeerUrls()
                : cluster.listenPeerUrls();
        return new SecurityView(
                config.enrolled() != null,
                listen.insecure(),
                Stream.concat(listen.clientUrls().stream(), listen.httpUrls().stream())
                        .toList(),
                peerUrls.stream().filter(OpenListeners::isOpen).toList(),
                tls.clients(),
                cluster.join().stream().anyMatch(url -> url.startsWith("https://")) ? tls.members() : null,
                tls.peers());
    }

    private static Probes probes(EventLoop loop) {
        return new Probes(loop, HostResolver.ofSuspects(loop.vertx())::resolve);
    }

    private FrameworkKeys frameworks(EventLoop loop, KeyValue store, Lookup table, LocalModes modes, Gate gate) {
        var options = new FrameworkKeys.Options(
                config.identity().agentId(),
                gate::isAuthenticationEnabled,
                same -> new Probes(same, HostLookup.ofAll(HostResolver.ofChecks(same.vertx(), 1)::resolveAll)),
                (target, listener) -> FrameworkKeys.follow(table, gate.isAuthenticationEnabled(), target, listener),
                modes.drainDelayMs(),
                HeapShares.ofThisProcess().frameworkKeyBytes());
        return new FrameworkKeys(loop, store, options);
    }

    private SiteImporters importers(EventLoop loop, KeyValue store, Sites linked) {
        Function<KeyValue, StandaloneTable> newTable =
                other -> new StandaloneTable(config.discovery().protection(), loop, other, RemoteOperations::probes);
        // Each revision takes space in the state file, and in the index on the heap.
        long quota = config.limits().member().quotaBackendBytes();
        long bytesPerHour = Math.min(quota / 4, HeapShares.ofThisProcess().heapBytes() / 2);
        SiteConnector connector = new SiteConnector(loop.vertx());
        String agent = config.identity().agentId();
        var options = new SiteImporters.Options(agent, this::mayImport, connector::connect, newTable, bytesPerHour);
        return new SiteImporters(loop, store, linked, options);
    }

    private boolean mayImport() {
        if (votersImport == null || votersImport.failed()) {
            votersImport = membersAreAgents();
        }
        return role.holdsStore() || Boolean.FALSE.equals(votersImport.result());
    }

    long importedBytes() {
        return sites.heapBytes();
    }

    KeyValue reader() {
        return reader;
    }

    /** Only Rollcall's store has an id; the members of etcd are no agents. */
    private Future<Boolean> membersAreAgents() {
        KeyValue.Range none = new KeyValue.Range(AgentRecord.PREFIX, AgentRecord.PREFIX + '\0', 1, true, 0, true);
        return role.holdsStore()
                ? Future.succeededFuture(true)
                : reader.sample(none, 0).map(sample -> sample.storeId() != 0);
    }

    ExternalRegistrar external() {
        return external;
    }

    Registrar registrar() {
        return registrar;
    }

    AgentListRoutes agentRoutes() {
        return agentRoutes;
    }

    /** See {@link Presence#setSeenAs}. */
    void setSeenAs(String address) {
        presence.setSeenAs(address);
    }

    NodeList nodes() {
        return nodes;
    }

    InstanceRoutes instanceRoutes() {
        return instanceRoutes;
    }

    /** A cluster without services, client agents and settings of nodes has no keys of its own. Until then, the member list names its agents. */
    void start(TableStatus table) {
        Runnable nodeChanged = () -> {
            nodes.selfChanged();
            if (!node.state().equals(NodeState.NONE)) {
                presence.start();
            }
        };
        node.onChange(nodeChanged);
        nodeChanged.run();
        history.firstInstance().onSuccess(found -> presence.start()).onSuccess(found -> deletions.start());
        if (config.identity().role() != ConfiguredRole.VOTER) {
            table.ready().onSuccess(ready -> {
                if (!role.holdsStore()) {
                    presence.start();
                }
            });
        }
    }

    Future<Void> stop() {
        deletions.stop();
        heartbeats.close();
        return Future.join(presence.stop(), sites.stop()).mapEmpty();
    }
}
