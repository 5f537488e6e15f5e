package dev.rollcall.agent.server;

import dev.rollcall.agent.adapters.dns.DnsServer;
import dev.rollcall.agent.adapters.http.operator.BackendHealth;
import dev.rollcall.agent.adapters.http.operator.DiagnosticsRoutes;
import dev.rollcall.agent.adapters.http.operator.MemberList;
import dev.rollcall.agent.adapters.http.operator.OperatorRoutes;
import dev.rollcall.agent.adapters.http.page.WebPageRoutes;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.ConfiguredRole;
import dev.rollcall.agent.server.config.OpenFileLimit;
import dev.rollcall.agent.server.config.flags.Flag;
import dev.rollcall.agent.server.identity.HostCalls;
import dev.rollcall.agent.server.identity.Joining;
import dev.rollcall.agent.server.identity.Renewals;
import dev.rollcall.agent.server.identity.Strangers;
import dev.rollcall.agent.server.join.ClusterDiscovery;
import dev.rollcall.agent.server.join.SidecarMembers;
import dev.rollcall.agent.server.log.MonitorRoute;
import dev.rollcall.agent.server.log.ProcessLog;
import dev.rollcall.agent.server.reload.CertificateRefresh;
import dev.rollcall.agent.server.reload.ReloadRoutes;
import dev.rollcall.agent.server.reload.Reloader;
import dev.rollcall.agent.server.runtime.IdleCheck;
import dev.rollcall.agent.server.runtime.ListedProbe;
import dev.rollcall.agent.server.runtime.NativeLibraries;
import dev.rollcall.agent.server.runtime.PidFile;
import dev.rollcall.agent.server.runtime.ReadyFile;
import dev.rollcall.agent.server.runtime.ShutdownSteps;
import dev.rollcall.agent.server.runtime.ShutdownSteps.Step;
import dev.rollcall.agent.server.runtime.SystemdNotifier;
import dev.rollcall.agent.store.etcd.grpc.EtcdGrpcService;
import dev.rollcall.agent.store.etcd.grpc.GrpcMetrics;
import dev.rollcall.agent.store.etcd.json.GatewayRoutes;
import dev.rollcall.agent.store.membership.FirstStart;
import dev.rollcall.agent.store.membership.LostDisk;
import dev.rollcall.agent.store.membership.ReplacedAddresses;
import dev.rollcall.agent.store.membership.StartupProgress;
import dev.rollcall.agent.store.port.MemberRemovedException;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.http.message.DirectRoute;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.agent.transport.net.LostNetwork;
import dev.rollcall.agent.transport.server.ClientConnections;
import dev.rollcall.agent.transport.server.ClientMemoryLimiter;
import dev.rollcall.agent.transport.server.ReadinessGate;
import dev.rollcall.agent.transport.server.ServerTransport;
import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.core.table.TableStatus;
import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.registry.platform.heap.PauseLimit;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.registry.platform.process.Signals;
import dev.rollcall.registry.platform.process.Version;
import dev.rollcall.registry.platform.runtime.Platform;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.sqlite.DataDirectory;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.Router;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The agent process: creates all components, runs until it is stopped, and shuts down in order. */
public final class Agent {
    private static final Logger log = LoggerFactory.getLogger(Agent.class);
    private static final int MAX_EVENT_LOOPS = 4;
    private static final long START_TIMEOUT_S = 30;
    private static final Duration HEALTH_TIMEOUT = Duration.ofSeconds(5);
    private static final long PROGRESS_MS = 1_000;
    private static final long ADDRESS_CHECK_MS = 1_000;

    private final AgentConfig config;
    /** Whether the cluster expects the vote of this agent. After the loss of its disk, its role is another one. */
    private final boolean configuredVoter;

    private final int loops = loops();
    private final Vertx vertx;
    private final Metrics metrics = new Metrics();
    private final StartupProgress recovery = new StartupProgress();
    private final SystemdNotifier systemd;
    private final ReadyFile readyFile = new ReadyFile();
    private final ClientMemoryLimiter memory;
    private final ClientConnections connections;
    private final ReadinessGate gate = new ReadinessGate();
    private final LostNetwork network = LostNetwork.watch();
    private final ListedProbe listed = new ListedProbe();
    private final Backoff readyChecks = new Backoff(4, 100, new Random());
    private final CountDownLatch removed = new CountDownLatch(1);
    private volatile Handler<HttpServerRequest> httpHandler;
    private volatile Handler<HttpServerRequest> probeHandler;
    private volatile DirectRoute lookups = DirectRoute.NONE;
    private final ReplacedAddresses addresses;
    private final ClientPorts ports;
    private final DnsServer dns;
    private final List<String> ownAddresses;
    private final WebPageRoutes page;
    private final Reloader reloader;
    private volatile long outageTimer = -1;
    private volatile @Nullable Renewals renewals;
    /** Set when the start is complete, so that shutdown has to deregister services and close components. */
    private volatile @Nullable Components serving;

    /** The components that exist once the data on disk has been recovered. */
    private record Components(AgentRole role, BackendHealth health, StatusProbes probes, Discovery discovery) {}

    private Agent(Vertx vertx, AgentConfig config, boolean configuredVoter) {
        this.configuredVoter = configuredVoter;
        this.systemd = SystemdNotifier.to(System.getenv("NOTIFY_SOCKET"));
        this.config = config;
        if (config.identity().role() != ConfiguredRole.VOTER) {
            recovery.done();
        }
        this.vertx = vertx;
        HeapShares heap = HeapShares.ofThisProcess();
        this.memory = new ClientMemoryLimiter(
                vertx, new ClientMemoryLimiter.Limits(heap.openCalls(), heap.clientBufferBytes()), loops);
        OpenFileLimit files = OpenFileLimit.ofThisProcess(config.identity().role(), Discovery.checks(config))
                .reserving(DnsServer.files(config.discovery().dns()));
        String warning = files.warning();
        if (warning != null) {
            log.warn("{}", warning);
        }
        this.connections = new ClientConnections(Math.min(heap.connections(), files.clientConnections()), memory);
        PauseLimit.ofThisProcess().countConnections(connections::open);
        metrics.gauge("rollcall_build_info", () -> 1, "version", Version.ROLLCALL, "commit", Version.COMMIT)
                .help("The version and the commit of this agent's build, in the labels.");
        LimitMetrics limits = new LimitMetrics(metrics);
        limits.clients(connections, memory);
        limits.log();
        this.page = new WebPageRoutes(config.listen().uiWrites());
        this.httpHandler = OperatorRoutes.starting(vertx, metrics, this::progress, router -> {
            GatewayRoutes.mountStarting(router, this::progress);
            page.mountOn(router);
        });
        this.probeHandler = httpHandler;
        this.ownAddresses = Discovery.ownAddresses(config.discovery().services());
        this.addresses = new ReplacedAddresses(config.storage().dataDir());
        addresses.refresh(listenHosts());
        this.ports = new ClientPorts(vertx, config, addresses, loops, connections);
        addPorts();
        CertificateRefresh.start(vertx, config.tls().all(), config.files(), metrics);
        this.dns = new DnsServer(config.discovery().dns(), metrics);
        this.reloader = new Reloader(vertx, config.discovery().source(), metrics);
    }

    /** One processor is left for the other threads: with a loop on each processor, a put needs more thread switches. */
    private static int loops() {
        return Math.max(1, Math.min(MAX_EVENT_LOOPS, Platform.CURRENT.processors() - 1));
    }

    /** An agent also joins with this one, because the buffers of each event loop stay allocated after it has ended. */
    private static Vertx createVertx() {
        return ServerTransport.vertx(new VertxOptions()
                .setEventLoopPoolSize(loops())
                .setPreferNativeTransport(true)
                .setAddressResolverOptions(HostResolver.vertxOptions())
                .setFileSystemOptions(
                        new FileSystemOptions().setFileCachingEnabled(false).setClassPathResolvingEnabled(false)));
    }

    private void addPorts() {
        AgentConfig.Listen listen = config.listen();
        var http =
                new ClientPorts.Http(request -> listed.handle(request, httpHandler), request -> lookups.reply(request));
        var clients = listen.httpUrls().isEmpty() ? http : new ClientPorts.Http(Agent::refuseHttp, DirectRoute.NONE);
        var probes = new ClientPorts.Http(request -> listed.handle(request, probeHandler), DirectRoute.NONE);
        ports.add(Flag.LISTEN_CLIENT_URLS, listen.clientUrls(), gate, clients);
        ports.addSockets(gate, clients);
        ports.add(Flag.LISTEN_CLIENT_HTTP_URLS, listen.httpUrls(), null, http);
        ports.add(Flag.LISTEN_METRICS_URLS, listen.metricsUrls(), null, probes);
    }

    /** The hosts of all flags that decide where a port listens. */
    private List<String> listenHosts() {
        Stream<String> ofUrls = Stream.of(
                        config.listen().clientUrls(),
                        config.listen().httpUrls(),
                        config.listen().metricsUrls(),
                        config.cluster().listenPeerUrls(),
                        config.cluster().bootstrap().initialAdvertisePeerUrls())
                .flatMap(List::stream)
                .map(HttpUrl::host);
        return Stream.concat(ofUrls, config.discovery().dns().listen().stream().map(HostPort::host))
                .toList();
    }

    /** @param lastError the failure of the previous check, which is not logged again */
    private void followAddresses(String lastError) {
        vertx.timer(ADDRESS_CHECK_MS)
                .onSuccess(due -> vertx.executeBlocking(Executors.callable(() -> addresses.refresh(List.of())))
                        .compose(v ->
                                Future.join(ports.update(), dns.follow(addresses::listenHosts, addresses::current)))
                        .onComplete(done -> {
                            String error = done.succeeded()
                                    ? ""
                                    : String.valueOf(done.cause().getMessage());
                            if (done.failed() && !error.equals(lastError)) {
                                log.warn("applying an address change of this host failed, will retry: {}", error);
                            }
                            followAddresses(error);
                        }));
    }

    private static void refuseHttp(HttpServerRequest request) {
        request.response()
                .setStatusCode(421)
                .end("this port serves gRPC only; HTTP is served on --listen-client-http-urls\n");
    }

    private String progress() {
        String text = recovery.text();
        return text == null ? "joining the cluster" : text;
    }

    /** Takes time in proportion to the size of the store. */
    private Components recover() {
        AgentRole role = switch (config.identity().role()) {
            case VOTER -> new VoterRole(vertx, config, addresses, metrics, this::exitRemoved, recovery);
            case AUTO -> new AutoRole(vertx, config, addresses, metrics, configuredVoter);
            case CLIENT -> ClientRole.of(vertx, config);
        };
        StatusProbes probes = new StatusProbes(
                vertx,
                ClientOptions.DEFAULT.withTls(config.tls().members()).forForwarding(),
                connection -> OwnUsers.atMember(connection, role, config));
        Discovery discovery = new Discovery(vertx, config, metrics, dns, ownAddresses, role, probes, connections.max());
        Backend own = discovery.ownBackend();
        FirstList firstList = new FirstList(vertx, discovery.table());
        BackendHealth health = new BackendHealth(
                own, role, HEALTH_TIMEOUT, recovery::text, discovery::checkProblem, network::problem, firstList::await);
        return new Components(role, health, probes, discovery);
    }

    /**
     * Runs an agent until it is stopped. Returns exit code 1 if the start failed or the member was removed from its cluster.
     */
    public static int run(AgentConfig config) {
        HostResolver.shortenJvmCache();
        log.info("rollcall {}, commit {}", Version.ROLLCALL, Version.COMMIT);
        config.log().warnings().forEach(log::warn);
        config.log().notes().forEach(log::info);
        NativeLibraries.problem().ifPresent(log::warn);
        // By default SIGHUP stops a JVM. A signal during the start takes effect after it.
        CompletableFuture<Reloader> reloader = new CompletableFuture<>();
        if (!Signals.handle("HUP", () -> reloader.join().reloadForSignal(System.getenv("RUNTIME_DIRECTORY")))) {
            log.warn("this JVM allows no handler for SIGHUP, which therefore stops the agent: use 'rollcall reload'");
        }
        AtomicBoolean restarts = handleRestartSignal();
        AtomicBoolean failed = new AtomicBoolean();
        try {
            ConfiguredRole role = config.identity().role();
            if (role != ConfiguredRole.CLIENT) {
                DataDirectory.check(config.storage().dataDir()); // before this agent joins a cluster
            }
            Vertx vertx = createVertx();
            PauseLimit.ofThisProcess().setStarting(true);
            vertx.setTimer(
                    START_TIMEOUT_S * 1_000, id -> PauseLimit.ofThisProcess().setStarting(false));
            AgentConfig complete = ClusterDiscovery.complete(vertx, Joining.complete(vertx, config));
            Agent agent = FirstStart.await(complete.member()) instanceof FirstStart.Join join
                    ? new Agent(vertx, complete.joining(join.endpoints()), join.voteMissing())
                    : new Agent(vertx, complete, role == ConfiguredRole.VOTER);
            // Before the start, which can take minutes for a large store.
            Runnable shutDown = () -> agent.shutDown(failed.get(), restarts.get());
            Runtime.getRuntime().addShutdownHook(new Thread(shutDown, "stop"));
            reloader.complete(agent.reloader);
            agent.start();
            agent.removed.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            failed.set(true);
            log.error("cannot start: {}", e.getMessage());
            log.debug("cannot start", e);
            if (e instanceof MemberRemovedException) {
                LostDisk.prepareRejoin(config.member());
            }
        }
        return 1;
    }

    /**
     * Lets SIGALRM stop the agent with a handover, and returns whether it has arrived. The JVM uses SIGUSR2, and SIGUSR1 drains.
     * Unlike SIGWINCH, this signal also ends a process that has no handler yet.
     */
    private static AtomicBoolean handleRestartSignal() {
        AtomicBoolean received = new AtomicBoolean();
        boolean handled = Signals.handle("ALRM", () -> {
            received.set(true);
            Runtime.getRuntime().exit(0);
        });
        if (!handled) {
            log.warn("this JVM allows no handler for SIGALRM: run 'rollcall handover' before a restart");
        }
        return received;
    }

    /** Exits with code 0 after SIGTERM and SIGINT. The JVM's own exit code of 143 would be a failure for supervisors. */
    private void shutDown(boolean failed, boolean restarts) {
        if (failed) {
            return;
        }
        Components created = serving;
        if (created != null) {
            stop(created, restarts);
        } else {
            log.info("stopped during startup");
        }
        if (isRemoved()) {
            LostDisk.prepareRejoin(config.member());
        }
        pidFile().ifPresent(PidFile::delete);
        ProcessLog.halt(isRemoved() ? 1 : 0);
    }

    private boolean isRemoved() {
        return removed.getCount() == 0;
    }

    /** Ends the process because its member was removed from the cluster. Thread-safe. */
    private void exitRemoved(String why) {
        log.error("{}", why);
        removed.countDown();
    }

    private void start() {
        await(ports.open());
        await(dns.follow(addresses::listenHosts, addresses::current));
        if (listenHosts().stream().anyMatch(HostAddress::isExternal)) {
            followAddresses("");
        }
        long progressTimer = vertx.setPeriodic(PROGRESS_MS, id -> reportProgress());
        if (config.identity().role() != ConfiguredRole.CLIENT) {
            // This also lets the heap grow in large steps while the store is loaded.
            IdleCheck.start(vertx);
        }
        Components created = recover();
        AgentRole role = created.role();
        Discovery discovery = created.discovery();
        await(role.start());
        keepIdentity(role);
        GrpcMetrics calls = new GrpcMetrics(metrics);
        int maxBytes = config.limits().maxRequestBytes();
        Backend observed = discovery.gate().storeRefusals().noteFailures(role.backend());
        GatewayRoutes gateway = new GatewayRoutes(
                new SidecarMembers(HostCalls.of(config, observed), role::holdsStore), maxBytes, calls, connections);
        metrics.gauge("rollcall_gateway_bytes", gateway::heldBytes)
                .help("Memory of requests and responses of etcd's JSON gateway, without those of streams.");
        DiagnosticsRoutes diagnostics =
                new DiagnosticsRoutes(discovery::requireRoot, config.log()::flags, ProcessLog::recentLines);
        // A router has mutable state, so each event loop has its own.
        ThreadLocal<Handler<HttpServerRequest>> routers =
                ThreadLocal.withInitial(() -> router(created, gateway, diagnostics));
        httpHandler = request -> routers.get().handle(request);
        lookups = guard(created).guard(discovery.directRoute(), config.hostNames());
        probeHandler = OperatorRoutes.probes(vertx, created.health(), scrapes(created));
        Backend guarded =
                new SidecarMembers(HostCalls.of(config, discovery.guard(role.forCallers())), role::holdsStore);
        gate.open(EtcdGrpcService.of(guarded, maxBytes, config.listen().reflection(), calls, services -> {
            discovery.addServices(services);
            strangers(created).guard(services);
        }));
        discovery.start();
        listed.start(discovery.instances());
        pidFile().ifPresent(file -> drainOnSignal(discovery, file));
        reloader.start(discovery::reconfigure);
        role.followAddress(address -> discovery.addressChanged(address, role.seenAs()));
        TableStatus table = discovery.table();
        outageTimer = OutageWatch.start(vertx, role, table, network);
        if (config.identity().role() == ConfiguredRole.CLIENT) {
            IdleCheck.startForClient(vertx, table::holdsAll);
        }
        serving = created;
        // A gateway whose unit is ordered after this one has to start during an outage too.
        table.ready().onSuccess(ready -> {
            if (table.freshness() == Freshness.SAVED) {
                tellSupervisors();
            }
        });
        vertx.runOnContext(v -> announceReady(created, progressTimer));
    }

    private OperatorRoutes.Scrapes scrapes(Components created) {
        return new OperatorRoutes.Scrapes(
                metrics, guard(created).guard(created.discovery().serviceMetrics(), config.hostNames()));
    }

    private RouteGuard guard(Components created) {
        return new RouteGuard(created.discovery().gate(), strangers(created));
    }

    private Strangers strangers(Components created) {
        return new Strangers(config, created.discovery().gate()::isAuthenticationEnabled, created.role()::isEnrolled);
    }

    private void keepIdentity(AgentRole role) {
        AgentConfig.Enrolled enrolled = config.enrolled();
        if (enrolled != null) {
            Renewals own =
                    new Renewals(vertx, config, enrolled, role.ownBackend(), role::crowd, role::foundingObstacle);
            if (enrolled.founds() && role instanceof VoterRole voter && voter.isAlone()) {
                own.found();
            }
            own.start();
            renewals = own;
        }
    }

    private void tellSupervisors() {
        systemd.ready();
        readyFile.ready(vertx, () -> network.problem() == null);
    }

    private Optional<PidFile> pidFile() {
        return Optional.ofNullable(config.discovery().pidFile()).map(PidFile::new);
    }

    /** Writes the file only once the handler exists, because the signal ends a process without one. */
    private static void drainOnSignal(Discovery discovery, PidFile file) {
        boolean handled = Signals.handle("USR1", () -> {
            log.info("SIGUSR1: draining all services until the agent restarts");
            discovery
                    .modes()
                    .drainUntilRestart(null, false, "")
                    .onFailure(cause -> log.warn("the store has not confirmed the drain yet: {}", cause.getMessage()));
        });
        if (handled) {
            file.write();
        } else {
            log.warn("this JVM allows no handler for SIGUSR1, so --pid-file is not written: use 'rollcall drain'");
        }
    }

    private void reportProgress() {
        systemd.starting(START_TIMEOUT_S * 1_000);
        String text = recovery.text();
        if (text != null) {
            log.info("starting: {}", text);
        }
    }

    /**
     * Logs the line that supervisors wait for, once the member list is complete and {@link BackendHealth#ready} has succeeded. A
     * learner does not serve the read of that check.
     */
    private void announceReady(Components created, long progressTimer) {
        created.health().ready().onComplete(read -> {
            boolean learner = read.failed()
                    && created.role().holdsStore()
                    && EtcdError.NOT_SUPPORTED_FOR_LEARNER.matches(read.cause());
            if ((read.failed() && !learner) || !created.role().isPublished()) {
                vertx.setTimer(readyChecks.nextDelayMs(), id -> announceReady(created, progressTimer));
                return;
            }
            recovery.done();
            PauseLimit.ofThisProcess().setStarting(false);
            vertx.cancelTimer(progressTimer);
            String limits = learner ? " as a learner: status and serializable reads only" : "";
            log.info("ready to serve client requests{}", limits);
            tellSupervisors();
        });
    }

    private Handler<HttpServerRequest> router(
            Components created, GatewayRoutes gateway, DiagnosticsRoutes diagnostics) {
        Router router = Router.router(vertx);
        MemberList members = new MemberList(created.discovery().ownBackend(), created.probes());
        guard(created).mountOn(router, config.hostNames());
        created.discovery().mountOn(router);
        OperatorRoutes.mount(vertx, router, created.health(), scrapes(created), members);
        diagnostics.mountOn(router);
        MonitorRoute.mountOn(router, created.discovery()::requireRoot);
        new ReloadRoutes(reloader, created.discovery().gate()).mountOn(router);
        gateway.mountOn(router);
        page.mountOn(router);
        return router;
    }

    /** Transfers leadership, deregisters the services or hands them over, and closes all components. */
    private void stop(Components created, boolean restarts) {
        log.info("stopping");
        systemd.stopping();
        readyFile.stopping();
        vertx.cancelTimer(outageTimer);
        Optional.ofNullable(renewals).ifPresent(Renewals::stop);
        // A removed member cannot write; the leases of its services expire.
        ShutdownSteps steps = new ShutdownSteps(
                isRemoved() ? Duration.ZERO : config.discovery().drainDelay());
        // First, because the cluster waits for an election if the leader is killed during a later step.
        steps.run(Step.LEADERSHIP, created.role()::transferLeadership);
        steps.await(Step.SERVICES, created.discovery().stop(restarts));
        // After the services of this agent, so that their end is recorded.
        steps.await(Step.HISTORY, created.discovery().history().stop());
        steps.await(Step.CALLS, connections.drain());
        steps.await(Step.PORTS, Future.join(ports.close(), dns.close()));
        steps.run(Step.STORE, () -> {
            created.discovery().close();
            created.role().stop();
        });
        vertx.close();
        systemd.close();
        log.info("stopped");
    }

    private static <T> T await(Future<T> future) {
        try {
            return future.toCompletionStage().toCompletableFuture().get(START_TIMEOUT_S, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new StartException(String.valueOf(cause.getMessage()), cause);
        } catch (TimeoutException e) {
            throw new StartException("startup timed out after " + START_TIMEOUT_S + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartException("interrupted", e);
        }
    }
}
