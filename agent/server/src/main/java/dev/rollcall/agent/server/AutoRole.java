package dev.rollcall.agent.server;

import com.google.protobuf.Message;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.join.MemberQuery;
import dev.rollcall.agent.store.autopilot.AgentOffer;
import dev.rollcall.agent.store.autopilot.MissingVote;
import dev.rollcall.agent.store.membership.ReplacedAddresses;
import dev.rollcall.agent.store.membership.StartupProgress;
import dev.rollcall.agent.store.port.MemberRemovedException;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.agent.storeclient.AuthenticatedBackend;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.concurrency.ConcurrencyBackend;
import dev.rollcall.agent.transport.agents.StoreDescription;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.core.store.mirror.LeaseKeeper;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.registry.platform.pacing.Crowd;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.LeaseGrantResponse;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberListResponse;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.sqlite.DataDirectory;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The role of an agent that becomes a voter when the cluster needs one. Until then it forwards calls like a client agent and
 * offers itself to the leader ({@link AgentOffer}). When the leader has added it as a learner, it starts a member in this
 * process. New calls use that member once it is a voter; open streams stay where they are. When the member is removed, its
 * streams end and the agent continues as a client. It never creates a cluster.
 *
 * <p>One thread starts and stops the member, because both block.
 */
final class AutoRole implements AgentRole {
    private static final Logger log = LoggerFactory.getLogger(AutoRole.class);
    private static final long INTERVAL_MS = 1_000;
    private static final long RETRY_START_MS = 10_000;
    private static final long TIMEOUT_S = 30;
    private static final int ADDRESS_CHECKS = 2;
    private static final int DEFAULT_PEER_PORT = 2380;
    private static final String FORBIDDEN =
            "authentication is enabled, and the user of --agent-user may not write keys under " + AgentOffer.PREFIX;
    /** An operator may have deleted the key. */
    private static final long VERIFY_OFFER_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final long NEW_POD_NANOS = TimeUnit.SECONDS.toNanos(45);

    private final long startNanos = System.nanoTime();
    private final Vertx vertx;
    private final AgentConfig config;
    private final ReplacedAddresses addresses;
    /** For the metrics of the current member. */
    private final Metrics metrics;

    private final ClientRole client;
    private final Backend backend;
    private final Backend ownBackend;
    private final Backend asAgent;
    private final EtcdClient store;
    private final Thread thread = new Thread(this::run, "auto-role");
    private final CountDownLatch stopped = new CountDownLatch(1);
    /** Ids of all members that this process has had. */
    private final Set<Long> ownIds = ConcurrentHashMap.newKeySet();

    private final MissingVote missingVote;

    /** The lease of this agent's offer. */
    private record Lease(long id, LeaseKeeper keeper) {}

    private final EventLoop loop;
    private volatile @Nullable Lease lease;
    private @Nullable AgentOffer offered;
    private long verifiedNanos;
    private int checksWithoutAddress;
    /** The member with the peer URLs of this agent that the log has named. */
    private long rival;

    private volatile @Nullable VoterRole member;
    /** Why the current member has to stop; null if it may continue. */
    private volatile @Nullable String removed;

    private volatile List<Member> members = List.of();
    private volatile @Nullable String hostAddress;
    /** The first host in {@code --listen-client-urls} from which this agent has reached the members. */
    private volatile @Nullable String listenHost;

    private volatile Consumer<@Nullable String> addressListener = address -> {};

    /** @param configuredVoter whether the agent has the flags of a voter, and this role because it has lost its data */
    AutoRole(Vertx vertx, AgentConfig config, ReplacedAddresses addresses, Metrics metrics, boolean configuredVoter) {
        this.vertx = vertx;
        this.config = config;
        this.addresses = addresses;
        this.metrics = metrics.scope();
        this.missingVote = new MissingVote(
                config.identity().name(), config.cluster().voters().count(), configuredVoter, ownIds);
        this.client = ClientRole.of(vertx, config, others(config), ownIds::contains);
        // Above the choice of the member, so that waiting locks and observers continue when it changes.
        this.backend = new ConcurrencyBackend(vertx, new CurrentBackend(client.backend()));
        this.ownBackend = new ConcurrencyBackend(vertx, new CurrentBackend(client.ownBackend()));
        this.asAgent = OwnUsers.agent(this, config);
        this.loop = new VertxEventLoop(vertx);
        this.store = new EtcdClient(vertx, asAgent);
        thread.setDaemon(true);
    }

    /** The agents in {@code --join} except for this one, which must not forward calls to itself. All can have the same flag. */
    static List<StoreEndpoint> others(AgentConfig config) {
        List<StoreEndpoint> all =
                config.cluster().join().stream().map(StoreEndpoint::parse).toList();
        List<StoreEndpoint> others =
                all.stream().filter(each -> !isOwn(config.listen(), each)).toList();
        return others.isEmpty() ? all : others;
    }

    private static boolean isOwn(AgentConfig.Listen listen, StoreEndpoint endpoint) {
        String host = endpoint.host();
        return Stream.concat(listen.clientUrls().stream(), listen.advertiseClientUrls().stream())
                .anyMatch(url -> url.port() == endpoint.port()
                        && (url.host().equalsIgnoreCase(host)
                                || (url.wildcard() && (HostAddress.isLoopback(host) || HostAddress.isAssigned(host)))));
    }

    /** Passes calls to the member of this process if it votes, else to another member. */
    private final class CurrentBackend implements Backend {
        private final Backend remote;

        CurrentBackend(Backend remote) {
            this.remote = remote;
        }

        @Override
        public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
            VoterRole own = member;
            if (own != null
                    && (own.isVoter()
                            || (context.forwarded() && !checksCaller(method, request))
                            || isOwnStatus(method, request, context))) {
                return own.backend().unary(method, request, context);
            }
            if (!context.forwarded()) {
                return remote.unary(method, request, context).recover(this::withoutMember);
            }
            // Two agents without a store must not forward to each other. The other agent finds the members in this
            // list.
            List<Member> known = members;
            if (known.isEmpty() || (method != EtcdMethod.MEMBER_LIST && method != EtcdMethod.DESCRIBE_STORE)) {
                return Future.failedFuture(EtcdError.NOT_SUPPORTED_FOR_LEARNER.exception());
            }
            Message.Builder list = method == EtcdMethod.MEMBER_LIST
                    ? MemberListResponse.newBuilder().addAllMembers(known)
                    : StoreDescription.newBuilder().addAllMembers(known);
            return Future.succeededFuture(list.build().toByteArray());
        }

        /** If only other agents without a store respond, their refusal says nothing about this agent. */
        private Future<byte[]> withoutMember(Throwable failure) {
            return Future.failedFuture(
                    EtcdError.NOT_SUPPORTED_FOR_LEARNER.matches(failure)
                            ? new EtcdException(GrpcStatus.UNAVAILABLE, "rollcall: no voter available")
                            : failure);
        }

        /** A member that is catching up lacks the users. A status request with content asks for a check of its caller. */
        private static boolean checksCaller(EtcdMethod method, byte[] request) {
            return method == EtcdMethod.IDENTIFY || (method == EtcdMethod.STATUS && request.length > 0);
        }

        private static boolean isOwnStatus(EtcdMethod method, byte[] request, CallContext context) {
            return method == EtcdMethod.STATUS && request.length == 0 && !context.isInternal();
        }

        @Override
        public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
            VoterRole own = member;
            if (own != null && own.isVoter()) {
                return own.backend().open(method, context, sink);
            }
            if (context.forwarded()) {
                sink.end(new EtcdException(
                        GrpcStatus.UNAVAILABLE, "rollcall: this agent has no store, use another endpoint"));
                return StreamCall.CLOSED;
            }
            return remote.open(method, context, sink);
        }
    }

    @Override
    public Future<Void> start() {
        return client.start().onSuccess(v -> thread.start());
    }

    private void run() {
        String reported = "";
        long waitMs = 0;
        try {
            while (!stopped.await(waitMs, TimeUnit.MILLISECONDS)) {
                waitMs = INTERVAL_MS;
                try {
                    check();
                    reported = "";
                } catch (ExecutionException | TimeoutException e) {
                    log.debug("checking the membership of this agent failed, will retry: {}", e.getMessage());
                    if (isForbidden(e) && !reported.equals(FORBIDDEN)) {
                        reported = FORBIDDEN;
                        log.warn("this agent cannot become a voter: {}", FORBIDDEN);
                    }
                } catch (RuntimeException e) {
                    waitMs = RETRY_START_MS;
                    String failure = String.valueOf(e.getMessage());
                    if (!failure.equals(reported)) {
                        reported = failure;
                        log.error("this agent cannot start its member and continues as a client: {}", failure);
                    }
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static boolean isForbidden(Exception failure) {
        return EtcdError.PERMISSION_DENIED.matches(failure.getCause())
                || EtcdError.USER_EMPTY.matches(failure.getCause());
    }

    private void check() throws InterruptedException, ExecutionException, TimeoutException {
        VoterRole running = member;
        if (running != null && removed != null) {
            leave(running);
        } else if (running == null && DataDirectory.isUsed(config.storage().dataDir())) {
            restart();
        } else {
            offer(running);
        }
    }

    /** Starts the member whose files are in the data directory. */
    private void restart() throws InterruptedException, ExecutionException, TimeoutException {
        try {
            start(config);
        } catch (MemberRemovedException e) {
            setFilesAside();
        }
    }

    private void start(AgentConfig ofMember) throws InterruptedException, ExecutionException, TimeoutException {
        removed = null;
        VoterRole starting =
                new VoterRole(vertx, ofMember, addresses, metrics, reason -> removed = reason, new StartupProgress());
        ownIds.add(starting.member().info().memberId());
        try {
            await(starting.start());
        } catch (ExecutionException | TimeoutException e) {
            starting.stop();
            metrics.unregister();
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new StartException(String.valueOf(cause.getMessage()), e);
        }
        member = starting;
    }

    private void leave(VoterRole running) {
        member = null;
        log.warn("the member of this agent was removed from the cluster: continuing as a client");
        metrics.unregister();
        running.stop();
        setFilesAside();
    }

    private void setFilesAside() {
        var dataDir = config.storage().dataDir();
        missingVote.removed();
        DataDirectory.setAside(dataDir);
        log.info("the files of the removed member are in {}/removed and can be deleted", dataDir);
    }

    /** Keeps the offer of this agent up to date, and accepts when the leader has added it. */
    private void offer(@Nullable VoterRole running) throws InterruptedException, ExecutionException, TimeoutException {
        if (running != null) {
            reportAddressOf(running);
            long id = running.member().info().memberId();
            MemberRow self = running.member().ownRow();
            if (self != null) {
                publish(new AgentOffer(config.identity().name(), self.peerUrls(), zone(), id));
            }
            return;
        }
        List<HttpUrl> urls = peerUrls();
        if (urls.isEmpty()) {
            return;
        }
        List<String> texts = HttpUrl.sorted(urls);
        members = await(MemberQuery.send(asAgent));
        missingVote.reason(members, texts); // notices the old member even if no probe arrives before its removal
        boolean added =
                members.stream().anyMatch(row -> row.getName().isEmpty() && HttpUrl.same(row.getPeerURLsList(), texts));
        if (added) {
            DataDirectory.setAside(config.storage().dataDir()); // completes an interrupted call
            start(config.withBootstrap(config.cluster().bootstrap().joining(urls, initialCluster(texts))));
        } else {
            warnIfTaken(texts);
            publish(new AgentOffer(config.identity().name(), texts, zone(), 0));
        }
    }

    private void warnIfTaken(List<String> urls) {
        for (Member row : members) {
            if (!row.getName().equals(config.identity().name())
                    && HttpUrl.same(row.getPeerURLsList(), urls)
                    && row.getID() != rival) {
                rival = row.getID();
                log.warn(
                        "this agent stays a client while the member {} has its peer URL {}: if both run on this host, give this one"
                                + " a free port in --listen-peer-urls",
                        row.getName(),
                        String.join(",", urls));
            }
        }
    }

    /** The current members, in the form of {@code --initial-cluster}. */
    private Map<String, List<HttpUrl>> initialCluster(List<String> own) {
        Map<String, List<HttpUrl>> cluster = new LinkedHashMap<>();
        for (Member row : members) {
            String name = HttpUrl.same(row.getPeerURLsList(), own)
                    ? config.identity().name()
                    : row.getName().isEmpty() ? Long.toHexString(row.getID()) : row.getName();
            cluster.put(name, row.getPeerURLsList().stream().map(HttpUrl::of).toList());
        }
        return cluster;
    }

    private void publish(AgentOffer offer) throws InterruptedException, ExecutionException, TimeoutException {
        Lease current = lease;
        if (current == null) {
            LeaseGrantResponse granted = await(store.grant(AgentOffer.TTL_S));
            long id = granted.getID();
            current = new Lease(id, new LeaseKeeper(loop, granted.getTTL(), () -> store.renew(id), () -> lease = null));
            lease = current;
            loop.run(current.keeper()::start);
            offered = null;
        }
        long now = System.nanoTime();
        boolean same = offer.equals(offered);
        if (same && now - verifiedNanos < VERIFY_OFFER_NANOS) {
            return;
        }
        String key = offer.key(current.id());
        if (!same || await(store.get(key)).isEmpty()) {
            await(store.put(key, offer.encode(), current.id()));
            offered = offer;
        }
        verifiedNanos = now;
    }

    /** The URLs at which other members would reach this agent; empty while its address is unknown. */
    private List<HttpUrl> peerUrls() {
        List<HttpUrl> given = config.cluster().bootstrap().initialAdvertisePeerUrls();
        if (!given.isEmpty()) {
            return addresses.current(given);
        }
        List<HttpUrl> listen = config.cluster().listenPeerUrls();
        if (!listen.isEmpty() && listen.stream().noneMatch(HttpUrl::wildcard)) {
            return addresses.current(listen);
        }
        // While a private address is away, the connection may use the default route. The peer port must not follow.
        String chosen = listenHost;
        String host = chosen == null ? hostAddress : addresses.current(chosen);
        int port = listen.isEmpty() ? DEFAULT_PEER_PORT : listen.get(0).port();
        boolean tls = config.tls().peers() != null;
        return host == null ? List.of() : List.of(new HttpUrl(host, port, tls));
    }

    private String zone() {
        String own = config.discovery().zone();
        List<ServiceDefinition> services = config.discovery().services();
        return own.isEmpty() && !services.isEmpty() ? services.get(0).zone() : own;
    }

    private static <T> T await(Future<T> future) throws InterruptedException, ExecutionException, TimeoutException {
        return future.toCompletionStage().toCompletableFuture().get(TIMEOUT_S, TimeUnit.SECONDS);
    }

    /** The role that serves new calls: the member if it has a vote, else the client. */
    private AgentRole current() {
        VoterRole own = member;
        return own != null && own.isVoter() ? own : client;
    }

    @Override
    public boolean holdsStore() {
        return current() instanceof VoterRole;
    }

    @Override
    public Supplier<Future<Void>> voteCheck() {
        return () -> MemberQuery.send(asAgent).transform((list, failure) -> {
            String reason = failure == null
                    ? missingVote.reason(list, HttpUrl.sorted(peerUrls()))
                    : missingVote.isExpected() ? "cannot read the member list: " + failure.getMessage() : null;
            if (reason == null && failure == null && isNewPodOf(list)) {
                reason = "this pod does not vote yet";
            }
            return reason == null ? Future.succeededFuture() : Future.failedFuture(reason);
        });
    }

    /** An installation is complete when its pods vote. One that is added waits in vain until the leader has its new {@code --voters}. */
    private boolean isNewPodOf(List<Member> all) {
        AgentConfig.Enrolled enrolled = config.enrolled();
        return enrolled != null
                && enrolled.kubernetes() != null
                && System.nanoTime() - startNanos < NEW_POD_NANOS
                && all.stream().filter(row -> !row.getIsLearner()).count()
                        < config.cluster().voters().count();
    }

    @Override
    public void transferLeadership() {
        VoterRole own = member;
        if (own != null) {
            own.transferLeadership();
        }
    }

    @Override
    public Backend backend() {
        return backend;
    }

    @Override
    public Backend ownBackend() {
        return ownBackend;
    }

    @Override
    public @Nullable AuthenticatedBackend login() {
        return client.login();
    }

    @Override
    public @Nullable Boolean requiresAuthentication() {
        return current().requiresAuthentication();
    }

    @Override
    public boolean isEnrolled(String fingerprint) {
        return current().isEnrolled(fingerprint);
    }

    @Override
    public boolean needsUser() {
        return current().needsUser();
    }

    @Override
    public Future<?> reachAnyMember() {
        return current().reachAnyMember();
    }

    @Override
    public String seenAs() {
        return current().seenAs();
    }

    @Override
    public Crowd crowd() {
        return current().crowd();
    }

    @Override
    public Future<Long> dataAgeMs() {
        return current().dataAgeMs();
    }

    @Override
    public void stop() {
        stopped.countDown();
        try {
            Lease current = lease;
            if (current != null) {
                current.keeper().close();
                store.revoke(current.id())
                        .toCompletionStage()
                        .toCompletableFuture()
                        .get(1, TimeUnit.SECONDS);
            }
            thread.join(INTERVAL_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            log.debug("revoking the offer of this agent failed, it expires: {}", e.getMessage());
        }
        VoterRole own = member;
        if (own != null) {
            own.stop();
        }
        client.stop();
    }

    @Override
    public @Nullable String arriving() {
        VoterRole own = member;
        return own == null ? null : own.arriving();
    }

    @Override
    public void followAddress(Consumer<@Nullable String> listener) {
        addressListener = listener;
        String ofMember = hostAddress;
        if (ofMember != null) {
            vertx.runOnContext(v -> listener.accept(ofMember));
        }
        client.followAddress(address -> {
            if (listenHost == null && address != null) {
                listenHost = listenHostAt(address);
            }
            hostAddress = address;
            listener.accept(address);
        });
    }

    private @Nullable String listenHostAt(String address) {
        return config.listen().clientUrls().stream()
                .map(HttpUrl::host)
                .filter(addresses::isOwn)
                .filter(host ->
                        Objects.equals(HostAddress.address(addresses.current(host)), HostAddress.address(address)))
                .findFirst()
                .orElse(null);
    }

    /**
     * Uses the address of the member if no connection to others shows one. That may be another address, so it waits a
     * moment after an election. Until then the services cannot be written anyway.
     */
    private void reportAddressOf(VoterRole running) {
        if (hostAddress == null
                && running.member().info().soft().leader() != 0
                && ++checksWithoutAddress > ADDRESS_CHECKS) {
            String address = running.member().address().host();
            hostAddress = address;
            vertx.runOnContext(v -> addressListener.accept(address));
        }
    }

    @Override
    public Map<String, String> missingMembers() {
        return current().missingMembers();
    }

    @Override
    public String storeAdvice() {
        return current().storeAdvice();
    }

    @Override
    public @Nullable String upstream() {
        return current().upstream();
    }
}
