package dev.rollcall.agent.server.identity;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.ConfiguredRole;
import dev.rollcall.agent.server.config.KubernetesConfig;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.agent.storeclient.identity.InvitationLine;
import dev.rollcall.agent.storeclient.identity.OwnIdentity;
import dev.rollcall.agent.storeclient.identity.TrustClient;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.storage.api.CertificateResponse;
import dev.rollcall.storage.api.EnrollRequest;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.InvitationText;
import dev.rollcall.storage.api.TrustErrors;
import dev.rollcall.storage.sqlite.DataDirectory;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Enrolls the key of this host with its invitation or its ServiceAccount, before the agent starts. Blocks. */
public final class Joining {
    private static final Logger log = LoggerFactory.getLogger(Joining.class);

    /** A pod must start during an outage too. After this time, {@link Renewals} enrolls it. */
    private static final long POD_WAIT_MS = 4_000;

    /** A voter with a further invitation may belong to a store that a restore has replaced. But all voters may be starting, too. */
    private static final long MEMBER_WAIT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final AgentConfig config;
    private final AgentConfig.Enrolled enrolled;
    private final OwnIdentity identity;
    private final Vertx vertx;
    private final Backoff backoff = new Backoff(200, 5_000, new Random());
    private String reported = "";

    private Joining(AgentConfig config, AgentConfig.Enrolled enrolled, Vertx vertx) {
        this.config = config;
        this.enrolled = enrolled;
        this.identity = enrolled.identity();
        this.vertx = vertx;
    }

    /**
     * Returns the configuration with the complete identity. An invitation that this host has used is not needed again.
     *
     * @throws StartException if the cluster refuses this host
     */
    public static AgentConfig complete(Vertx vertx, AgentConfig config) {
        AgentConfig.Enrolled enrolled = config.enrolled();
        if (enrolled == null || enrolled.founds() || !mayHaveToEnroll(enrolled)) {
            return config;
        }
        try {
            return enrolled.reload().load(new Joining(config, enrolled, vertx).joinOrFound());
        } catch (IOException e) {
            throw new StartException(
                    "cannot write " + enrolled.identity().directory() + " (" + e + "): set --data-dir", e);
        } catch (ConfigException e) {
            throw new StartException(e.line(), e);
        }
    }

    private static boolean mayHaveToEnroll(AgentConfig.Enrolled enrolled) {
        KubernetesConfig pod = enrolled.kubernetes();
        InvitationText invitation = enrolled.invitation();
        return pod != null
                ? pod.accounts() != null || !enrolled.identity().isEnrolled()
                : invitation != null
                        && !InvitationLine.id(invitation)
                                .equals(enrolled.identity().enrollment().getInvitation());
    }

    /** Returns whether this agent has to found the cluster instead. */
    private boolean joinOrFound() throws IOException {
        KubernetesConfig pod = enrolled.kubernetes();
        if (pod == null) {
            join(Objects.requireNonNull(enrolled.invitation()));
        } else if (pod.accounts() == null) {
            joinAsPod();
        } else {
            InvitationText published = awaitPublished(new KubernetesApi(vertx, pod));
            if (published == null) {
                return !identity.isEnrolled();
            }
            join(published);
        }
        return false;
    }

    private void joinAsPod() throws IOException {
        // A late attempt goes on while the configuration is loaded again, which must find the same key.
        identity.saveKey();
        try {
            use(await(enroll(vertx, config, enrolled).timeout(POD_WAIT_MS, TimeUnit.MILLISECONDS)));
        } catch (EtcdException e) {
            log.warn("joining: will retry: {}", reason(e));
        }
    }

    /** Returns null for the first voter of a new cluster, and for one that can start without the API server. */
    private @Nullable InvitationText awaitPublished(KubernetesApi api) {
        while (true) {
            try {
                InvitationText published = await(api.invitation());
                if (published != null
                        || identity.isEnrolled()
                        || config.identity().name().endsWith("-0")) {
                    return published;
                }
                pause("the first voter has not founded the cluster yet");
            } catch (EtcdException e) {
                if (identity.isEnrolled()) {
                    return null;
                }
                pause(reason(e));
            }
        }
    }

    private void join(InvitationText invitation) throws IOException {
        Path data = config.storage().dataDir();
        if (!identity.isEnrolled() && DataDirectory.isUsed(data)) {
            throw new StartException(
                    data + " has a store: start its voter with --init, or join with another --data-dir");
        }
        if (identity.isEnrolled() && identity.roster().getCluster() != invitation.getCluster()) {
            throw new StartException("the invitation is of another cluster than the identity in " + identity.directory()
                    + ": to leave that cluster, delete " + data + " or use another --data-dir");
        }
        if (identity.isEnrolled() && keepsEnrollment(invitation)) {
            return;
        }
        // The member in it was removed, or belongs to a store that a restore has replaced.
        DataDirectory.setAside(data);
        identity.saveKey();
        while (true) {
            try {
                use(await(enroll(vertx, config, enrolled)));
                return;
            } catch (EtcdException e) {
                if (TrustErrors.isRevoked(e)) {
                    identity.discard();
                } else if (TrustErrors.isRefusal(e)) {
                    throw new StartException(reason(e), e);
                } else {
                    pause(reason(e));
                }
            }
        }
    }

    private void pause(String reason) {
        if (!reason.equals(reported)) {
            reported = reason;
            log.warn("joining: will retry: {}", reason);
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(backoff.nextDelayMs()));
    }

    /**
     * Gives an enrolled key the rights of a further invitation. Returns false if the cluster has lost or revoked the key. Otherwise the host
     * starts with its identity, whatever is wrong with the invitation.
     */
    private boolean keepsEnrollment(InvitationText invitation) throws IOException {
        TrustClient client = TrustClient.of(vertx, invitation, enrolled.further(), identity.key());
        long startNanos = System.nanoTime();
        while (true) {
            try {
                identity.apply(await(client.renew(
                        identity.renewal().addAllHosts(hosts(config)).build())));
                // Only a key that is known to count may use it. Any other would be enrolled beside the files of its
                // former member.
                if (enrolled.invitation() != null) {
                    use(await(enroll(vertx, config, enrolled)));
                }
                return true;
            } catch (EtcdException e) {
                if (TrustErrors.isRevoked(e) || TrustErrors.isUnknownKey(e)) {
                    return false;
                }
                if (enrolled.invitation() == null) {
                    return true;
                }
                boolean hasMember = DataDirectory.isUsed(config.storage().dataDir());
                if (TrustErrors.isRefusal(e) || !hasMember || System.nanoTime() - startNanos > MEMBER_WAIT_NANOS) {
                    log.warn(
                            "this host keeps the rights of its earlier invitation, because the new one has failed: {}",
                            reason(e));
                    return true;
                }
                pause(reason(e));
            }
        }
    }

    private void use(CertificateResponse response) throws IOException {
        identity.apply(response);
        log.info("joined as {}; its key is in {}", identity.enrollment().getUsers(0), identity.directory());
    }

    /** Makes one attempt, with the invitation or with the ServiceAccount. */
    static Future<CertificateResponse> enroll(Vertx vertx, AgentConfig config, AgentConfig.Enrolled enrolled) {
        KubernetesConfig pod = enrolled.kubernetes();
        Future<@Nullable InvitationText> invitation = pod == null
                ? Future.succeededFuture(enrolled.invitation())
                : new KubernetesApi(vertx, pod).invitation();
        Callable<EnrollRequest.Builder> request = () -> {
            enrolled.identity().saveKey();
            return pod == null
                    ? request(config).setNameGiven(enrolled.nameGiven())
                    : request(config)
                            .setName(enrolled.name())
                            .setNameGiven(true)
                            .setAccountToken(pod.token("token"));
        };
        return invitation.compose(text -> {
            if (text == null) {
                return Future.failedFuture("the voters have not published their authority yet");
            }
            List<StoreEndpoint> further = Stream.concat(
                            enrolled.identity().voters().stream(), enrolled.further().stream())
                    .toList();
            return vertx.executeBlocking(request, false)
                    .compose(built -> TrustClient.of(
                                    vertx, text, further, enrolled.identity().key())
                            .enroll(built.setInvitation(text)));
        });
    }

    static EnrollRequest.Builder request(AgentConfig config) {
        return EnrollRequest.newBuilder().setName(config.identity().name()).addAllHosts(hosts(config));
    }

    /** Returns the names and addresses for the certificate of a voter. Blocks. */
    static List<String> hosts(AgentConfig config) {
        if (config.identity().role() == ConfiguredRole.CLIENT) {
            return List.of();
        }
        Set<String> hosts = new LinkedHashSet<>(config.hostNames());
        try {
            HostAddress.byInterface().values().stream()
                    .flatMap(List::stream)
                    .filter(address -> !address.startsWith("fe80:"))
                    .forEach(hosts::add);
        } catch (SocketException e) {
            log.debug("cannot list the addresses of this host: {}", e.getMessage());
        }
        return List.copyOf(hosts);
    }

    static String reason(Throwable failure) {
        return String.valueOf(failure.getMessage()).replaceFirst("^rollcall: ", "");
    }

    /** Returns the result of a call, or throws its {@link EtcdException}. */
    static <T> T await(Future<T> call) {
        try {
            return call.toCompletionStage().toCompletableFuture().join();
        } catch (CompletionException e) {
            throw call.cause() instanceof EtcdException error
                    ? error
                    : new EtcdException(
                            GrpcStatus.UNAVAILABLE, String.valueOf(call.cause().getMessage()));
        }
    }
}
