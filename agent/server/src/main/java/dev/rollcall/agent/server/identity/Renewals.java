package dev.rollcall.agent.server.identity;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.ConfiguredRole;
import dev.rollcall.agent.server.config.KubernetesConfig;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.agent.storeclient.identity.LocalAgent;
import dev.rollcall.agent.storeclient.identity.OwnIdentity;
import dev.rollcall.agent.storeclient.identity.TrustClient;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.registry.platform.pacing.Crowd;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.api.CertificateResponse;
import dev.rollcall.storage.api.EnrollRequest;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.RenewRequest;
import dev.rollcall.storage.api.Roster;
import dev.rollcall.storage.api.TrustErrors;
import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the identity of this agent current. It asks a voter at intervals, and the voter decides when a certificate is due, so the
 * clock of this host does not matter. The responses also bring new authorities and the keys of new voters. One call runs at a time.
 */
public final class Renewals {
    private static final Logger log = LoggerFactory.getLogger(Renewals.class);

    private static final long INTERVAL_MS = 10_000;

    /** A voter asks its own member, and has to accept a new peer before that connects. */
    private static final long VOTER_INTERVAL_MS = 1_000;

    /** After so many of its calls, a voter checks its addresses, and asks the others if it has no leader. */
    private static final int VOTER_ROUND = 5;

    /** A certificate is due after half of its life, which leaves three attempts. */
    private static final int CALLS_PER_LIFE = 6;

    private static final int PUBLISH_CALLS = 30;
    private static final long TIMEOUT_MS = 7_000;

    private final Vertx vertx;
    private final Context loop;
    private final AgentConfig config;
    private final AgentConfig.Enrolled enrolled;
    private final OwnIdentity identity;
    private final Backend store;
    private final Supplier<Crowd> crowd;
    private final Supplier<@Nullable String> foundingObstacle;
    private final boolean voter;

    /** Tells this process from another one with a copy of its key. */
    private final long run = new SecureRandom().nextLong() | 1;

    private final Backoff joinAttempts = new Backoff(500, INTERVAL_MS, new Random());
    private boolean recorded;
    private boolean announced;
    private List<String> hosts = List.of();
    private List<String> certifiedHosts = List.of();
    private long calls;
    private @Nullable Roster published;
    private long publishedAtCall;
    private int withoutLeader;
    private String reported = "";
    private volatile boolean stopped;

    /**
     * @param store executes the calls of this agent
     * @param foundingObstacle returns why {@code --init} has to wait; null if it need not
     */
    public Renewals(
            Vertx vertx,
            AgentConfig config,
            AgentConfig.Enrolled enrolled,
            Backend store,
            Supplier<Crowd> crowd,
            Supplier<@Nullable String> foundingObstacle) {
        this.foundingObstacle = foundingObstacle;
        this.vertx = vertx;
        this.loop = vertx.getOrCreateContext();
        this.config = config;
        this.enrolled = enrolled;
        this.identity = enrolled.identity();
        this.store = store;
        this.crowd = crowd;
        this.voter = config.identity().role() != ConfiguredRole.CLIENT;
    }

    /**
     * Makes the only member of a store its enrolled voter, and creates the authority if the store has none. Blocks. Until then, a
     * new store has no authentication and must serve no client.
     */
    public void found() {
        while (true) {
            try {
                Joining.await(Future.future(done -> loop.runOnContext(
                        v -> renewOrFound().compose(this::apply).onComplete(done))));
                long seconds = identity.roster().getCertificateSeconds();
                if (enrolled.certificateSeconds() != 0 && enrolled.certificateSeconds() != seconds) {
                    throw new StartException("--certificate-ttl differs from the " + seconds
                            + "s of the cluster: remove it, and use" + " 'rollcall certs rotate --ttl'");
                }
                return;
            } catch (EtcdException e) {
                if (TrustErrors.isRefusal(e)) {
                    throw new StartException("--init: " + Joining.reason(e), e);
                }
                log.debug("founding: will retry: {}", e.getMessage());
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
            }
        }
    }

    private Future<CertificateResponse> renewOrFound() {
        return renew().recover(cause -> {
            if (!TrustErrors.isUnknownKey(cause)) {
                return Future.failedFuture(cause);
            }
            String obstacle = foundingObstacle.get();
            if (obstacle != null) {
                return Future.failedFuture(TrustErrors.refusal("--init waits: " + obstacle));
            }
            EnrollRequest request = Joining.request(config)
                    .setPublicKey(ByteString.copyFrom(identity.key().publicKey()))
                    .addAllServices(config.discovery().services().stream()
                            .map(ServiceDefinition::name)
                            .toList())
                    .setCertificateSeconds(enrolled.certificateSeconds())
                    .build();
            return call(EtcdMethod.FOUND, request, Caller.AGENT)
                    .onSuccess(founded -> log.info(
                            "this voter has enrolled its key, and has its data in {}; next: rollcall invite",
                            config.storage().dataDir()));
        });
    }

    public void start() {
        if (identity.isEnrolled()) {
            announced = true;
            announce();
        }
        loop.runOnContext(v -> poll());
    }

    public void stop() {
        stopped = true;
    }

    private void announce() {
        // Commands on a voter need its TLS port.
        Optional<HttpUrl> url = config.listen().clientUrls().stream()
                .max(Comparator.comparing(each -> each.wildcard() || HostAddress.isLoopback(each.host())));
        try {
            if (url.isPresent()) {
                String host = url.get().wildcard() ? "127.0.0.1" : url.get().host();
                new LocalAgent(
                                identity,
                                new StoreEndpoint(
                                        host,
                                        url.get().port(),
                                        voter || url.get().tls()))
                        .announce(System.getenv());
            }
        } catch (IOException e) {
            log.info(
                    "commands on this host find this agent only with ROLLCALL_DATA_DIR={}: {}",
                    config.storage().dataDir(),
                    e.toString());
        }
    }

    private void poll() {
        if (stopped) {
            return;
        }
        Future<List<String>> own = voter && calls++ % VOTER_ROUND == 0
                ? vertx.executeBlocking(() -> Joining.hosts(config), false)
                : Future.succeededFuture(hosts);
        own.onSuccess(current -> hosts = current)
                .compose(current -> VertxEventLoop.completeOn(loop, next()))
                .recover(this::rejoin)
                .compose(this::apply)
                .onSuccess(this::publish)
                .transform(this::askOthersIfAlone)
                .onComplete(done -> vertx.setTimer(intervalMs(), id -> poll()));
    }

    private long intervalMs() {
        boolean soon = voter || (!recorded && reported.isEmpty());
        long usual = Math.max(
                soon ? VOTER_INTERVAL_MS : INTERVAL_MS, voter ? 0 : crowd.get().routineMs());
        long lifeMs = TimeUnit.SECONDS.toMillis(identity.roster().getCertificateSeconds());
        // The API server must outlast the attempts of thousands of pods.
        return identity.isEnrolled()
                ? Math.min(usual, lifeMs / CALLS_PER_LIFE)
                : Math.max(usual, joinAttempts.nextDelayMs());
    }

    private RenewRequest request() {
        RenewRequest.Builder request = identity.renewal().setContinued(recorded).addAllHosts(hosts);
        request.setReissue(request.getReissue() || !hosts.equals(certifiedHosts));
        TlsCredentials port = config.tls().clients();
        request.getHoldingBuilder().setRun(run).setOutsideKey(port == null ? "" : port.outsideKey());
        return request.build();
    }

    private Future<CertificateResponse> renew() {
        return call(EtcdMethod.RENEW, request(), Caller.agentAs(identity.key().fingerprint()));
    }

    private Future<CertificateResponse> call(EtcdMethod method, Message request, Caller caller) {
        return store.unary(method, request.toByteArray(), new CallContext(caller, false, TIMEOUT_MS))
                .compose(response -> Requests.parseResponse(CertificateResponse.parser(), response));
    }

    /** An ephemeral host that was cut off for long has been forgotten. */
    private Future<CertificateResponse> rejoin(Throwable failure) {
        boolean mayJoin = enrolled.invitation() != null || enrolled.kubernetes() != null;
        return mayJoin && identity.enrollment().getEphemeral() && TrustErrors.isUnknownKey(failure)
                ? Joining.enroll(vertx, config, enrolled)
                : Future.failedFuture(failure);
    }

    private Future<CertificateResponse> next() {
        if (enrolled.founds()) {
            return renewOrFound();
        }
        return identity.isEnrolled() ? renew() : Joining.enroll(vertx, config, enrolled);
    }

    /** Tells pods the authority and the voters. It is repeated, because an operator or Helm can replace the ConfigMap. */
    private void publish(CertificateResponse response) {
        KubernetesConfig pod = enrolled.kubernetes();
        Roster roster = identity.roster();
        boolean due = !Objects.equals(roster, published) || calls - publishedAtCall >= PUBLISH_CALLS;
        if (pod != null && voter && response.getHasLeader() && roster.getVotersCount() > 0 && due) {
            published = roster;
            publishedAtCall = calls;
            vertx.executeBlocking(identity::publicInvitation, false)
                    .compose(new KubernetesApi(vertx, pod)::publish)
                    .onFailure(cause ->
                            log.warn("no new pod can join: {}; check the Role of the voters", Joining.reason(cause)));
        }
    }

    private List<StoreEndpoint> voters() {
        return Stream.concat(identity.voters().stream(), enrolled.further().stream())
                .toList();
    }

    private Future<CertificateResponse> apply(CertificateResponse response) {
        recorded |= response.getRecorded();
        certifiedHosts = response.getChain().isEmpty() ? certifiedHosts : hosts;
        if (!response.getCopyAddress().isEmpty()) {
            log.error(
                    "another process, at {}, has the key of this host: if its data directory is a copy, delete that and join with"
                            + " an invitation of its own. If it is stolen, run 'rollcall revoke {}'",
                    response.getCopyAddress(),
                    config.identity().name());
        }
        return vertx.executeBlocking(() -> save(response), false);
    }

    private CertificateResponse save(CertificateResponse response) {
        boolean changed = true;
        try {
            changed = identity.apply(response);
        } catch (IOException e) {
            log.warn(
                    "cannot save the identity of this host in {}: {}; make it writable, or free some space",
                    identity.directory(),
                    e.toString());
        }
        if (changed) {
            config.tls().all().forEach(TlsCredentials::refresh);
        }
        if (!announced) {
            announced = true;
            announce();
        }
        return response;
    }

    /** A voter that was off while its leader joined lacks the key of that, and so cannot catch up by itself. */
    private Future<?> askOthersIfAlone(AsyncResult<CertificateResponse> last) {
        report(last.cause());
        withoutLeader = last.succeeded() && last.result().getHasLeader() ? 0 : withoutLeader + 1;
        List<StoreEndpoint> others = voters().stream()
                .filter(each -> !hosts.contains(each.host())
                        || config.listen().clientUrls().stream().noneMatch(own -> own.port() == each.port()))
                .toList();
        return voter && withoutLeader % VOTER_ROUND == VOTER_ROUND - 1 && !others.isEmpty()
                ? new TrustClient(vertx, others, identity.tls())
                        .renew(request())
                        .onFailure(this::report)
                        .compose(told -> told.getRoster().getVersion()
                                        > identity.roster().getVersion()
                                ? askKnown(others)
                                : Future.succeededFuture())
                : Future.succeededFuture();
    }

    /** The roster opens the peer port, for which the key of the authority must not suffice. */
    private Future<CertificateResponse> askKnown(List<StoreEndpoint> others) {
        return new TrustClient(vertx, others, identity.tls().ofKnownVoters())
                .renew(request())
                .onFailure(cause -> log.error(
                        "the voters have changed, and none that this one knows responds: if all were replaced, start it with the invitation of"
                                + " 'rollcall invite --voter --name {}' and an empty --data-dir",
                        config.identity().name()))
                .compose(this::apply);
    }

    /** An outage has its own lines in the log. */
    private void report(@Nullable Throwable failure) {
        String refusal = failure != null && TrustErrors.isRefusal(failure) ? Joining.reason(failure) : "";
        if (!refusal.isEmpty() && !refusal.equals(reported)) {
            log.error(
                    "the key of {} does not count in its cluster: {}",
                    config.identity().name(),
                    refusal);
            if (TrustErrors.isRevoked(failure)) {
                var unused = vertx.executeBlocking(this::withdraw, false);
            }
        }
        reported = failure == null || !refusal.isEmpty() ? refusal : reported;
    }

    private boolean withdraw() throws IOException {
        identity.withdraw();
        config.tls().all().forEach(TlsCredentials::refresh);
        return true;
    }
}
