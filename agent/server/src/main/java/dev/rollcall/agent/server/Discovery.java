package dev.rollcall.agent.server;

import dev.rollcall.agent.adapters.consul.NodeChecks;
import dev.rollcall.agent.adapters.consul.http.AgentInfo;
import dev.rollcall.agent.adapters.consul.http.ConsulRoutes;
import dev.rollcall.agent.adapters.consul.http.kv.KvRoutes;
import dev.rollcall.agent.adapters.consul.http.request.BlockingQueries;
import dev.rollcall.agent.adapters.dns.DnsAccess;
import dev.rollcall.agent.adapters.dns.DnsServer;
import dev.rollcall.agent.adapters.dns.JsonLookup;
import dev.rollcall.agent.adapters.eureka.EurekaRoutes;
import dev.rollcall.agent.adapters.http.discovery.AgentView;
import dev.rollcall.agent.adapters.http.discovery.DiscoveryRoutes;
import dev.rollcall.agent.adapters.http.discovery.ForecastRoutes;
import dev.rollcall.agent.adapters.http.discovery.SiteRoutes;
import dev.rollcall.agent.adapters.http.history.HistoryRoutes;
import dev.rollcall.agent.adapters.http.instances.ProgramKeyRoutes;
import dev.rollcall.agent.adapters.http.operator.MemberList;
import dev.rollcall.agent.adapters.xds.XdsService;
import dev.rollcall.agent.discovery.access.AccessPolicy;
import dev.rollcall.agent.discovery.access.AgentUsers;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.RegistryCapacity;
import dev.rollcall.agent.discovery.definition.ServiceSource;
import dev.rollcall.agent.discovery.keyvalue.EtcdKeyValue;
import dev.rollcall.agent.discovery.keyvalue.VoterQueue;
import dev.rollcall.agent.discovery.registration.Registrar;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.ConfiguredRole;
import dev.rollcall.agent.server.join.ContainerNat;
import dev.rollcall.agent.server.join.ListOwner;
import dev.rollcall.agent.server.join.LocalBridges;
import dev.rollcall.agent.server.join.SavedAuthentication;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.http.message.DirectRoute;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.agent.transport.http.request.VoterClient;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.agent.transport.server.CallHandler;
import dev.rollcall.agent.transport.server.ServiceRegistry;
import dev.rollcall.registry.core.Registry;
import dev.rollcall.registry.core.agents.NodeList;
import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.core.checks.ProbeProblems;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.history.History;
import dev.rollcall.registry.core.register.Handover;
import dev.rollcall.registry.core.register.LocalInstances;
import dev.rollcall.registry.core.register.LocalModes;
import dev.rollcall.registry.core.register.LocalNode;
import dev.rollcall.registry.core.register.LocalServices;
import dev.rollcall.registry.core.register.LocalServicesOptions;
import dev.rollcall.registry.core.register.ReloadResult;
import dev.rollcall.registry.core.store.HostLookup;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.mirror.CatchUp;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.core.table.OnDemand;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.core.table.SavedLists;
import dev.rollcall.registry.core.table.TableStatus;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.platform.heap.HeapPool;
import dev.rollcall.registry.platform.heap.HeapPool.Part;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.registry.platform.metrics.Metrics;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Service discovery of the agent: the registry on top of the backend, and its HTTP, Consul, Eureka, DNS and xDS interfaces. */
public final class Discovery {
    private static final Logger log = LoggerFactory.getLogger(Discovery.class);
    private static final String SAVED_SERVICES = "services.json";
    private static final String USED_SERVICES = "used-services";
    private static final String SAVED_LISTS = "saved-lists";
    /** Lookups of this many checks that are registered at runtime can run in parallel. */
    private static final int RUNTIME_CHECKS = 8;

    private final boolean protection;
    private final DnsServer dns;
    /** Configured addresses that this host has had at any time. */
    private final Set<String> ownAddresses = ConcurrentHashMap.newKeySet();

    private final Backend own;
    private final Gate gate;
    private final Registry registry;
    /** Null on a configured voter, which starts from its store. */
    private final @Nullable SavedLists savedLists;

    private final RegistryCapacity capacity;
    private final Catalog catalog;
    private final History history;
    private final RemoteOperations operations;
    private final KvRoutes consulKeys;
    private final Routes routes;
    private final ServiceMetrics serviceMetrics;
    private final List<CatchUp> catchUps = new ArrayList<>();
    private final Vertx vertx;

    /** Created by its first call, so that other agents load none of its classes. */
    private volatile @Nullable XdsService xds;

    private volatile ServiceSource.Configured configured;

    /** Address of this host as seen by other agents; a loopback address while it is unknown. */
    private volatile String hostAddress = "127.0.0.1";

    private record Routes(DirectRoute direct, List<Consumer<Router>> mounts) {}

    /** @param ownAddresses {@link #ownAddresses} when the agent was started */
    public Discovery(
            Vertx vertx,
            AgentConfig config,
            Metrics metrics,
            DnsServer dns,
            List<String> ownAddresses,
            AgentRole role,
            StatusProbes probes,
            long maxConnections) {
        AgentConfig.Discovery settings = config.discovery();
        this.configured = new ServiceSource.Configured(settings.services(), settings.node());
        this.protection = settings.protection() != Protection.OFF;
        this.dns = dns;
        this.vertx = vertx;
        this.ownAddresses.addAll(ownAddresses);
        String agentId = config.identity().agentId();

        boolean mayHoldStore = config.identity().role() != ConfiguredRole.CLIENT;

        OwnUsers users = OwnUsers.of(role, config, mayHoldStore);
        AgentUsers ofAgent = users.users();
        this.own = ofAgent.agent();

        AccessPolicy policy = new AccessPolicy(
                config.auth().anonymous(),
                users.lendsAgent(),
                config.auth().readPermission(),
                config.tls()::clientName,
                config.hostUser());
        this.gate = new Gate(vertx, policy, ofAgent, metrics);
        this.capacity = new RegistryCapacity(
                agentId, role::holdsStore, () -> registry().table().all());
        KeyValue store = store(vertx, capacity.guard(own), role);
        Backend ofLookups = users.lookups();
        KeyValue lookups = ofLookups == null ? store : store(vertx, ofLookups, role);
        this.registry = registry(vertx, config, store, lookups);
        ofAgent.authentication().listen(enabled -> registry.services().setAgentUser(enabled ? ofAgent.name() : ""));
        registry.services().setNote(settings.statusNote());
        EndpointTable table = registry.table();
        limitTable(table, config, role);
        if (config.identity().role() == ConfiguredRole.VOTER) {
            this.savedLists = null;
        } else {
            Path data = config.storage().dataDir();
            ListOwner owner = new ListOwner(config, gate, role::reachAnyMember, FirstList::isRefusal);
            SavedAuthentication.keep(vertx, config, ofAgent.authentication());
            this.savedLists = new SavedLists(table, data.resolve(SAVED_LISTS), owner);
        }
        this.catalog = catalog(vertx, config, role, users, table);
        HeapPool pool = HeapPool.ofThisProcess();

        pool.add(Part.REGISTRATIONS, registry.services().instances()::heapBytes);
        pool.add(Part.CATALOG, () -> catalog.status().bytes());
        this.history = new History(new VertxEventLoop(vertx), store, agentId, mayHoldStore, table.all());
        MemberList members = new MemberList(own, probes);
        LocalNode node = registry.services().node();
        node.configure(configured.node())
                .onFailure(cause -> log.error(
                        "the configured metadata and checks of the node are not in use: {}", cause.getMessage()));
        Supplier<Nodes.Host> self = () -> new Nodes.Host(agentId, hostAddress, Nodes.Agent.ALIVE, node.state(), 0);
        KeyValue heartbeats = new EtcdKeyValue(new EtcdClient(vertx, capacity.guard(own)));
        RemoteOperations.Stores stores = new RemoteOperations.Stores(store, lookups, heartbeats, members::get);
        this.operations = new RemoteOperations(vertx, config, role, registry, history, stores, self, gate, metrics);
        pool.add(Part.TABLE, () -> table.status().heapBytes() + table.sites().heapBytes() + operations.importedBytes());
        // Blocking queries and event streams leave an eighth of the connections to other requests.
        long maxWaiting = maxConnections - maxConnections / 8;
        BlockingQueries blockingQueries = new BlockingQueries((int) Math.min(BlockingQueries.MAX, maxWaiting));
        NodeChecks checks =
                new NodeChecks(operations.nodes(), self, registry.services().instances());
        long valueBytes = HeapShares.ofThisProcess().consulValueBytes();
        this.consulKeys =
                new KvRoutes(vertx, gate, users.consul(), table, catalog, checks, agentId, blockingQueries, valueBytes);
        String host = config.identity().hostName();
        var zone = settings.dns();
        AgentInfo info = new AgentInfo(
                agentId, host, table::directory, role::holdsStore, self, members::get, zone.listen(), zone.domain());
        this.routes = routes(config, role, info, blockingQueries, maxWaiting, metrics);
        xdsMetrics(metrics);
        this.serviceMetrics = new ServiceMetrics(
                vertx,
                table.all(),
                table.uses(),
                table.emptyLookups(),
                gate,
                () -> role.holdsStore() || history.isRecorder(),
                metrics);
        metrics.gauge("rollcall_admission_wait_seconds", () -> queuedMs() / 1e3)
                .help("For how long this agent has been waiting in the queue of its voter; 0 if it is not.");
    }

    private KeyValue store(Vertx vertx, Backend backend, AgentRole role) {
        EtcdClient client = new EtcdClient(vertx, backend);
        CatchUp catchUp = new CatchUp(new VertxEventLoop(vertx), new VoterQueue(client, role::holdsStore, role::crowd));
        catchUps.add(catchUp);
        return new EtcdKeyValue(client, role::dataAgeMs, catchUp);
    }

    private long queuedMs() {
        return catchUps.stream().mapToLong(CatchUp::queuedMs).max().orElse(0);
    }

    /** Creates the HTTP adapters, and the metrics of all limits. */
    private Routes routes(
            AgentConfig config,
            AgentRole role,
            AgentInfo info,
            BlockingQueries blockingQueries,
            long maxWaiting,
            Metrics metrics) {
        LimitMetrics limits = new LimitMetrics(metrics);
        EndpointTable table = registry.table();
        LocalServices services = registry.services();
        Registrar registrar = operations.registrar();
        NodeList nodes = operations.nodes();
        var names = dns.serve(
                table, catalog.names(nodes), new DnsAccess(gate.readableByDns(vertx), gate::showsMetadataByDns));
        String roleName = config.identity().role().name().toLowerCase(Locale.ROOT);
        AgentView view = new AgentView(
                info.name(),
                roleName,
                role::upstream,
                role::holdsStore,
                all -> xds == null ? null : xds.describe(all),
                consulKeys::warnOfRestart,
                RemoteOperations.security(config));
        var ownViews = new DiscoveryRoutes.Views(
                table,
                table.status(),
                table.suspects(),
                services.instances(),
                services.checks().problems(),
                services.site(),
                services.handover());
        DiscoveryRoutes lists = new DiscoveryRoutes(
                ownViews,
                registrar,
                catalog,
                new JsonLookup(table, names)::resolve,
                view,
                DiscoveryRoutes.Limits.of(maxWaiting),
                gate);
        HistoryRoutes historyRoutes = new HistoryRoutes(history.reader(), gate);
        var consulViews =
                new ConsulRoutes.Views(table, table.sites(), table.uses(), services.instances(), services.node());
        ConsulRoutes consul = new ConsulRoutes(
                consulViews, registrar, operations.external(), nodes, catalog, info, blockingQueries, gate);
        limits.discovery(lists, services.checks().problems());
        limits.consul(consul, consulKeys, blockingQueries);
        limits.history(history, historyRoutes);
        limits.catalog(catalog);
        limits.table(table.all());
        limits.capacity(table.status(), capacity, role::holdsStore);
        limits.protection(table.all(), table.review());
        limits.sites(table.all());
        HostLookup hosts = HostLookup.ofAll(HostResolver.ofEndpoints(vertx)::resolveAll);
        EurekaRoutes eureka = new EurekaRoutes(vertx, registrar, table, catalog, gate, hosts, metrics);
        var overHttp = dns.httpRoute(gate);
        // A router tries its routes in this order, so those of frequent requests come first.
        List<Consumer<Router>> mounts = List.of(
                consul::mountLookup,
                lists::mountOn,
                eureka::mountOn,
                overHttp::mountOn,
                operations.instanceRoutes()::mountOn,
                historyRoutes::mountOn,
                consul::mountOn,
                consulKeys::mountOn,
                new SiteRoutes(table, table.sites(), catalog, operations.reader(), gate)::mountOn,
                new ProgramKeyRoutes(table, operations.reader(), gate)::mountOn,
                new ForecastRoutes(table.status(), table.sites(), catalog, operations.agentRoutes(), gate)::mountOn,
                operations.agentRoutes()::mountOn);
        return new Routes(
                DirectRoute.firstOf(List.of(lists::direct, consul::direct, eureka::direct, overHttp::direct)), mounts);
    }

    private void xdsMetrics(Metrics metrics) {
        metrics.gauge("rollcall_xds_streams", () -> xds == null ? 0 : xds.streams())
                .help("Open xDS streams.");
        metrics.gauge("rollcall_xds_subscription_bytes", () -> xds == null ? 0 : (double) xds.bytes())
                .help("Estimated memory of the subscriptions of xDS clients.");
        metrics.counter("rollcall_xds_responses_total", () -> xds == null ? 0 : (double) xds.responses())
                .help("Responses sent on xDS streams.");
        metrics.counter("rollcall_xds_rejections_total", () -> xds == null ? 0 : (double) xds.rejections())
                .help("Responses that an xDS client has rejected (NACKs).");
    }

    private static Catalog catalog(
            Vertx vertx, AgentConfig config, AgentRole role, OwnUsers users, EndpointTable table) {
        HeapShares heap = HeapShares.ofThisProcess();
        VoterClient voter = new VoterClient(
                vertx, role::upstream, config.tls().members(), heap.forwardedQueries(), users.lookupToken());
        long maxInstances = heap.catalogBytes() / Catalog.INSTANCE_BYTES;
        return new Catalog(vertx, table.all(), config.discovery().catalog(), maxInstances, voter);
    }

    private static void limitTable(EndpointTable table, AgentConfig config, AgentRole role) {
        HeapShares heap = HeapShares.ofThisProcess();
        AgentConfig.Discovery settings = config.discovery();
        table.withMaxBytes(heap.tableBytes(config.identity().role() != ConfiguredRole.CLIENT));
        Path used = config.storage().dataDir().resolve(USED_SERVICES);
        OnDemand held = new OnDemand(() -> !role.holdsStore(), settings.holdUsedOnly(), settings.heldServices(), used);
        String site = settings.datacenter().isEmpty() ? SiteDirectory.DEFAULT_NAME : settings.datacenter();
        table.sites().configure(site, heap.siteBytes(), held);
        if (config.identity().role() != ConfiguredRole.VOTER) {
            table.onDemand(held);
        }
    }

    private static Registry registry(Vertx vertx, AgentConfig config, KeyValue store, KeyValue lookups) {
        AgentConfig.Discovery settings = config.discovery();
        HostLookup hosts = HostLookup.ofAll(HostResolver.ofChecks(vertx, checks(config) + RUNTIME_CHECKS)::resolveAll);
        AgentIdentity self = new AgentIdentity(config.identity().agentId(), System.currentTimeMillis());
        Path saved = config.storage().dataDir().resolve(SAVED_SERVICES);
        LocalServicesOptions options =
                new LocalServicesOptions(settings.services(), settings.drainDelay(), saved, settings.scriptChecks());
        EndpointTable table = EndpointTable.of(
                settings.protection(),
                new VertxEventLoop(vertx),
                lookups,
                loop -> new Probes(loop, HostLookup.ofAll(HostResolver.ofSuspects(vertx)::resolveAll)));
        return Registry.create(new VertxEventLoop(vertx), store, loop -> new Probes(loop, hosts), self, table, options);
    }

    /** Returns the number of configured health checks. */
    static int checks(AgentConfig config) {
        return config.discovery().services().stream()
                .mapToInt(service -> Math.max(1, service.checks().size()))
                .sum();
    }

    /** Configured service addresses that are assigned to this host, rather than to another host or to a NAT gateway. */
    static List<String> ownAddresses(List<ServiceDefinition> services) {
        return services.stream()
                .map(ServiceDefinition::address)
                .filter(host -> host != null && !HostAddress.isLoopback(host) && HostAddress.isAssigned(host))
                .distinct()
                .toList();
    }

    public Registry registry() {
        return registry;
    }

    /** Returns a backend for the calls of other agents, which refuses registrations that this one could not hold. */
    Backend guard(Backend store) {
        return gate.storeRefusals().noteFailures(capacity.guard(store));
    }

    /** Executes the calls of this agent as its user. */
    Backend ownBackend() {
        return own;
    }

    TableStatus table() {
        return registry.table().status();
    }

    LocalInstances instances() {
        return registry.services().instances();
    }

    LocalModes modes() {
        return registry.services().modes();
    }

    Gate gate() {
        return gate;
    }

    Future<Void> requireRoot(RoutingContext context) {
        return gate.requireRoot(ApiRequest.of(context));
    }

    ServiceMetrics serviceMetrics() {
        return serviceMetrics;
    }

    History history() {
        return history;
    }

    /** Adds all HTTP routes to a router. */
    void mountOn(Router router) {
        routes.mounts().forEach(route -> route.accept(router));
    }

    DirectRoute directRoute() {
        return routes.direct();
    }

    /** Adds the gRPC services. */
    void addServices(ServiceRegistry services) {
        CallHandler stream = (call, headers) -> xds().start(call, headers);
        String aggregated = "envoy.service.discovery.v3.AggregatedDiscoveryService";
        String endpoints = "envoy.service.endpoint.v3.EndpointDiscoveryService";
        services.add(aggregated, "StreamAggregatedResources", stream).add(endpoints, "StreamEndpoints", stream);
        String advice = "incremental xDS is not supported: use api_type GRPC instead of DELTA_GRPC";
        services.refuse(aggregated, "DeltaAggregatedResources", advice).refuse(endpoints, "DeltaEndpoints", advice);
    }

    private synchronized XdsService xds() {
        XdsService running = xds;
        if (running == null) {
            long maxBytes = HeapShares.ofThisProcess().xdsBytes();
            running = new XdsService(vertx, registry.table(), catalog, gate, XdsService.Limits.of(maxBytes));
            xds = running;
            HeapPool.ofThisProcess().add(Part.XDS, running::bytes);
        }
        return running;
    }

    public void start() {
        if (protection) {
            history.restoreLosses(registry.table().all(), registry.table().suspects());
        }
        registry.start();
        if (savedLists != null) {
            savedLists.start();
        }
        registry.table().status().ready().onSuccess(ready -> gate.learnOwnAccess());
        history.start();
        operations.start(registry.table().status());
    }

    Future<ReloadResult> reconfigure(ServiceSource.Configured next) {
        return operations.registrar().reconfigure(configured.node(), next).onSuccess(done -> {
            configured = next;
            ownAddresses.addAll(ownAddresses(next.services()));
        });
    }

    /** Drains and deregisters the services and leaves the list of agents, or hands them over. Never fails. */
    Future<Void> stop(boolean restarts) {
        Handover handover = registry.services().handover();

        Future<?> announced = restarts ? handover.announceRestart() : Future.succeededFuture();

        return announced
                .transform(done -> Future.join(
                        handover.remaining().compose(consulKeys::handOver), operations.stop(), registry.stop()))
                .transform(done -> stopSavingLists());
    }

    public Future<Void> stopSavingLists() {
        return savedLists == null ? Future.succeededFuture() : savedLists.stop();
    }

    /** Closes what is left after the registry and the history have stopped. */
    void close() {
        consulKeys.close();
        catalog.close();
    }

    /** Returns why health checks cannot run; null if they can. */
    @Nullable
    String checkProblem() {
        ProbeProblems.Current problem = registry.services().checks().problems().current();
        return problem == null ? null : problem.text();
    }

    /**
     * @param address the new address of this host; null while it is unknown
     * @param seenAs see {@link AgentRole#seenAs}
     */
    void addressChanged(@Nullable String address, String seenAs) {
        dns.setHostAddress(address);
        if (address != null) {
            hostAddress = address;
            operations.nodes().selfChanged();
        }
        registry.services().setHostAddress(address, ContainerNat.HERE.ofInstances(address, seenAs));
        registry.table().review().setHidden(new LocalBridges(hostAddress, seenAs));
        operations.setSeenAs(seenAs);
        if (address == null || HostAddress.isLoopback(address)) {
            return;
        }
        // An interface can get its address after the start of the agent.
        ownAddresses.addAll(ownAddresses(configured.services()));
        for (String given : ownAddresses) {
            registry.services().replaceAddress(given, HostAddress.isUnassigned(given) ? address : given);
        }
        for (ServiceDefinition service : configured.services()) {
            String serviceAddress = service.address();
            if (serviceAddress != null && HostAddress.isLoopback(serviceAddress)) {
                log.warn(
                        "service {} is registered at {}, which other hosts cannot reach; this host's address is {}:"
                                + " change or remove --service-address",
                        service.name(),
                        serviceAddress,
                        address);
            }
        }
    }
}
