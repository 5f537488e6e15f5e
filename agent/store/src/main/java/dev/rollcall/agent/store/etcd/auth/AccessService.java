package dev.rollcall.agent.store.etcd.auth;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.etcd.serving.Access;
import dev.rollcall.agent.store.etcd.serving.SharedComponents;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.Roles;
import dev.rollcall.storage.api.AccessToken;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.GrantListResponse;
import dev.rollcall.storage.api.IdentifyRequest;
import dev.rollcall.storage.api.IdentifyResponse;
import dev.rollcall.storage.api.TokenCreateRequest;
import dev.rollcall.storage.api.TokenCreateResponse;
import dev.rollcall.storage.api.TokenListRequest;
import dev.rollcall.storage.api.TokenListResponse;
import dev.rollcall.storage.api.TokenRevokeRequest;
import dev.rollcall.storage.api.UserNames;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.mvcc.KeyInterval;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The Access service, which etcd does not have: the identity of a caller, and long-lived tokens. */
public final class AccessService {
    private static final KeyInterval INSTANCES = KeyInterval.of(
            ByteString.copyFromUtf8("rollcall/instances/"), ByteString.copyFromUtf8("rollcall/instances0"));

    private static final KeyInterval REGISTRY =
            KeyInterval.of(ByteString.copyFromUtf8("rollcall/"), ByteString.copyFromUtf8("rollcall0"));

    private final SharedComponents shared;
    private final AuthService auth;
    private final Access access;

    public AccessService(SharedComponents shared, AuthService auth) {
        this.shared = shared;
        this.auth = auth;
        this.access = shared.access();
    }

    /** For a certificate that an agent has verified, the permissions are those of the certificate alone: that agent enforces them. */
    public Future<byte[]> identify(IdentifyRequest request, CallContext context) {
        // A new learner has no users until it has applied its own name, and would report that authentication is
        // disabled.
        MemberRow self = shared.store().members().get(shared.member().info().memberId());
        AuthState state = access.state();
        if (!state.enabled() && (self == null || !(self.started() || self.role().votes()))) {
            throw EtcdError.NOT_SUPPORTED_FOR_LEARNER.exception();
        }
        Principal principal = access.principal(context);
        if (request.getRequireUser()) {
            state.checkUser(principal);
        }
        IdentifyResponse.Builder identity = IdentifyResponse.newBuilder().setEnabled(state.enabled());
        if (state.enabled() && !principal.isAnonymous()) {
            identity.setUser(principal.user())
                    .addAllPermissions(state.permissionsWithin(principal, INSTANCES))
                    .setRoot(state.hasRole(Principal.of(principal.user()), AuthState.ROOT))
                    .setExpiresMs(access.expiresMs(context));
        }
        return Future.succeededFuture(shared.response(identity.build()));
    }

    /** Shows neither the operators nor the roles that other tools manage. */
    public Future<byte[]> listGrants(CallContext context) {
        return shared.awaitReadIndex(context).map(current -> {
            AuthState state = access.state();
            state.checkUser(access.principal(context));
            state.checkRead(access.principal(context), REGISTRY);
            Map<String, List<String>> invited = new HashMap<>();
            state.trust()
                    .enrollments()
                    .values()
                    .forEach(key -> key.getUsersList().forEach(user -> invited.put(user, key.getInvitedRolesList())));
            GrantListResponse.Builder list = GrantListResponse.newBuilder();
            state.users().forEach((name, user) -> {
                List<String> roles =
                        user.getRolesList().stream().filter(Roles::isGrant).toList();
                if (!roles.isEmpty() || name.startsWith(UserNames.HOST)) {
                    list.addGranteesBuilder()
                            .setUser(name)
                            .addAllRoles(roles)
                            .addAllInvitedRoles(invited.getOrDefault(name, List.of()));
                }
            });
            state.roles().forEach((name, role) -> {
                if (name.startsWith(Roles.SYNC)) {
                    list.addSyncs(role);
                }
            });
            return shared.response(list.build());
        });
    }

    public Future<byte[]> createToken(byte[] request, CallContext context) {
        access.requireRoot(context);
        TokenCreateResponse created = LongLivedTokens.create(Requests.parse(TokenCreateRequest.parser(), request));
        AccessToken token = created.getToken();
        TokenCreateResponse.Builder shown = created.toBuilder().setToken(withoutHash(token));
        return shared.writes()
                .write(CommandKind.TOKEN_CREATE, token.toByteArray(), context)
                .map(stored -> shared.response(shown.build()));
    }

    public Future<byte[]> listTokens(byte[] request, CallContext context) {
        String user = Requests.parse(TokenListRequest.parser(), request).getUser();
        return shared.awaitReadIndex(context).map(current -> {
            access.requireRoot(context);
            if (!user.isEmpty() && access.state().user(user) == null) {
                throw EtcdError.USER_NOT_FOUND.exception();
            }
            TokenListResponse.Builder list = TokenListResponse.newBuilder();
            access.state().tokens().values().stream()
                    .filter(token -> !EndedLogins.isRecord(token.getId()))
                    .filter(token -> user.isEmpty() || token.getUser().equals(user))
                    .sorted(Comparator.comparing(AccessToken::getUser).thenComparing(AccessToken::getCreatedMs))
                    .forEach(token -> list.addTokens(withoutHash(token)));
            return shared.response(list.build());
        });
    }

    /** Without an id, it ends the token of the call. */
    public Future<byte[]> revokeToken(byte[] request, CallContext context) {
        String id = Requests.parse(TokenRevokeRequest.parser(), request).getId();
        return shared.awaitReadIndex(context).compose(current -> {
            if (id.isEmpty()) {
                return auth.logOut(context);
            }
            access.requireRoot(context);
            if (!access.state().tokens().containsKey(id) || EndedLogins.isRecord(id)) {
                throw AuthState.tokenNotFound();
            }
            return shared.writes().write(CommandKind.TOKEN_REVOKE, request, context);
        });
    }

    private static AccessToken withoutHash(AccessToken token) {
        return token.toBuilder().clearHash().build();
    }
}
