package dev.rollcall.agent.server.identity;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.ConfiguredRole;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.agent.storeclient.identity.InvitationLine;
import dev.rollcall.agent.storeclient.identity.OwnIdentity;
import dev.rollcall.agent.storeclient.identity.TrustClient;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.client.balance.Backoff;
import dev.rollcall.storage.api.EnrollRequest;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.InvitationText;
import dev.rollcall.storage.api.TrustErrors;
import dev.rollcall.storage.sqlite.DataDirectory;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import java.io.IOException;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Enrolls the key of this host with its invitation, before the agent starts. Blocks. */
public final class Joining {
    private static final Logger log = LoggerFactory.getLogger(Joining.class);

    private final AgentConfig config;
    private final AgentConfig.Enrolled enrolled;
    private final OwnIdentity identity;
    private final InvitationText invitation;
    private final Vertx vertx;

    private Joining(AgentConfig config, AgentConfig.Enrolled enrolled, InvitationText invitation, Vertx vertx) {
        this.config = config;
        this.enrolled = enrolled;
        this.identity = enrolled.identity();
        this.invitation = invitation;
        this.vertx = vertx;
    }

    /**
     * Returns the configuration with the complete identity. An invitation that this host has used is not needed again.
     *
     * @throws StartException if the cluster refuses the invitation
     */
    public static AgentConfig complete(AgentConfig config) {
        AgentConfig.Enrolled enrolled = config.enrolled();
        InvitationText invitation = enrolled == null ? null : enrolled.invitation();
        if (enrolled == null
                || invitation == null
                || InvitationLine.id(invitation)
                        .equals(enrolled.identity().enrollment().getInvitation())) {
            return config;
        }
        Vertx vertx = Vertx.vertx(new VertxOptions()
                .setEventLoopPoolSize(1)
                .setAddressResolverOptions(HostResolver.vertxOptions())
                .setFileSystemOptions(
                        new FileSystemOptions().setFileCachingEnabled(false).setClassPathResolvingEnabled(false)));
        try {
            new Joining(config, enrolled, invitation, vertx).join();
            return enrolled.reload().call();
        } catch (IOException e) {
            throw new StartException(
                    "cannot write " + enrolled.identity().directory() + " (" + e + "): set --data-dir", e);
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new StartException(String.valueOf(e.getMessage()), e);
        } finally {
            vertx.close();
        }
    }

    private void join() throws IOException {
        Path data = config.storage().dataDir();
        if (!identity.isEnrolled() && DataDirectory.isUsed(data)) {
            throw new StartException(data + " has the store of another cluster: join with another --data-dir");
        }
        if (identity.isEnrolled() && identity.roster().getCluster() != invitation.getCluster()) {
            throw new StartException("the invitation is of another cluster than the identity in " + identity.directory()
                    + ": to leave that cluster, delete " + data + " or use another --data-dir");
        }
        if (identity.isEnrolled() && !hasLostEnrollment()) {
            changeRights();
            return;
        }
        // The member in it was removed, or belongs to a store that a restore has replaced.
        DataDirectory.setAside(data);
        Backoff backoff = new Backoff(200, 5_000, new Random());
        String reported = "";
        while (true) {
            try {
                enroll();
                return;
            } catch (EtcdException e) {
                if (TrustErrors.isRevoked(e)) {
                    identity.discard();
                } else if (TrustClient.isRefusal(e)) {
                    throw new StartException(reason(e), e);
                } else if (!reported.equals(reason(e))) {
                    reported = reason(e);
                    log.warn("joining: will retry: {}", reported);
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(backoff.nextDelayMs()));
            }
        }
    }

    private boolean hasLostEnrollment() throws IOException {
        try {
            identity.apply(await(client().renew(identity.renewal().build())));
            return false;
        } catch (EtcdException e) {
            return TrustErrors.isRevoked(e) || TrustErrors.isUnknownKey(e);
        }
    }

    /** A host that has an identity starts with it, whatever is wrong with a further invitation. */
    private void changeRights() throws IOException {
        try {
            enroll();
        } catch (EtcdException e) {
            log.warn(
                    "this host keeps the rights of its earlier invitation, because the new one has failed: {}",
                    reason(e));
        }
    }

    private void enroll() throws IOException {
        identity.saveKey();
        identity.apply(
                await(client().enroll(request(config).setInvitation(invitation).setNameGiven(enrolled.nameGiven()))));
        log.info("joined as {}; its key is in {}", identity.enrollment().getUsers(0), identity.directory());
    }

    private TrustClient client() {
        return TrustClient.of(vertx, invitation, enrolled.further(), identity.key());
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
                    : new StartException(String.valueOf(call.cause()), e);
        }
    }
}
