package dev.rollcall.agent.server.identity;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.KubernetesConfig;
import dev.rollcall.agent.server.config.ServiceAccounts;
import dev.rollcall.agent.store.etcd.auth.AccountTokens;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.registry.platform.settings.WatchedFile;
import dev.rollcall.storage.api.EnrollRequest;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.Invitation;
import dev.rollcall.storage.api.InviteCommand;
import dev.rollcall.storage.api.Role;
import dev.rollcall.storage.api.TrustErrors;
import dev.rollcall.storage.api.UserNames;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Verifies the ServiceAccount of a pod that enrolls, and tells the member what it is granted. All other calls pass. Thread-safe. */
public final class PodJoins implements Backend {
    /** Keys are read again for a token that fails, but no more often. */
    private static final long MIN_AGE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A key that Kubernetes has withdrawn counts for so long. */
    private static final long MAX_AGE_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final Vertx vertx;
    private final Backend member;
    private final KubernetesConfig config;
    private final WatchedFile<ServiceAccounts> accounts;
    private @Nullable Future<AccountTokens> keys;
    private long keysNanos;

    private PodJoins(Vertx vertx, Backend member, KubernetesConfig config, WatchedFile<ServiceAccounts> accounts) {
        this.vertx = vertx;
        this.member = member;
        this.config = config;
        this.accounts = accounts;
    }

    /** Returns the backend of a member, which admits pods if the agent is configured for that. */
    public static Backend of(Vertx vertx, AgentConfig agent, Backend member) {
        KubernetesConfig config =
                agent.enrolled() == null ? null : agent.enrolled().kubernetes();
        return config == null || config.accounts() == null
                ? member
                : new PodJoins(vertx, member, config, config.accounts());
    }

    @Override
    public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        return method != EtcdMethod.ENROLL
                ? member.unary(method, request, context)
                : Future.succeededFuture(request)
                        .compose(bytes -> enroll(Requests.parse(EnrollRequest.parser(), bytes), context));
    }

    private Future<byte[]> enroll(EnrollRequest request, CallContext context) {
        String token = request.getAccountToken();
        if (token.isEmpty()) {
            return member.unary(EtcdMethod.ENROLL, request.toByteArray(), context);
        }
        return verify(token, MAX_AGE_NANOS)
                .recover(cause -> verify(token, MIN_AGE_NANOS))
                .recover(cause -> Future.failedFuture(
                        cause instanceof IllegalArgumentException
                                ? TrustErrors.refusal("the token of the pod is not valid: " + cause.getMessage())
                                : cause))
                .compose(pod -> {
                    EnrollRequest verified = request.toBuilder()
                            .clearAccountToken()
                            .setGranted(grant(pod))
                            .build();
                    Caller vouching = new Caller(Caller.Kind.AGENT, context.remote(), null, context.commonName());
                    return member.unary(EtcdMethod.ENROLL, verified.toByteArray(), context.withCaller(vouching));
                });
    }

    private Future<AccountTokens.Pod> verify(String token, long maxAgeNanos) {
        return VertxEventLoop.completeOn(vertx.getOrCreateContext(), keys(maxAgeNanos))
                .map(known -> known.verify(token, config.audience()));
    }

    private synchronized Future<AccountTokens> keys(long maxAgeNanos) {
        if (keys == null || System.nanoTime() - keysNanos > maxAgeNanos) {
            keys = new KubernetesApi(vertx, config).signingKeys();
            keysNanos = System.nanoTime();
        }
        return keys;
    }

    private InviteCommand grant(AccountTokens.Pod pod) {
        String account = pod.namespace() + "/" + pod.account();
        InviteCommand.Builder granted = InviteCommand.newBuilder();
        Invitation.Builder invitation = granted.getInvitationBuilder().setId(UserNames.ACCOUNT + account);
        if (account.equals(accounts.value().voters())) {
            invitation.setKind(HolderKind.VOTER).setName(pod.name());
            return granted.build();
        }
        List<Role> roles = accounts.value().rolesOf(pod.namespace(), pod.account());
        if (roles == null) {
            throw TrustErrors.refusal("the ServiceAccount " + account
                    + " may not join: add it to the accounts in the values of the chart");
        }
        invitation.setName(pod.hostName()).setEphemeral(true);
        roles.forEach(role -> invitation.addRolesBytes(role.getName()));
        return granted.addAllRoles(roles).build();
    }

    @Override
    public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
        return member.open(method, context, sink);
    }
}
