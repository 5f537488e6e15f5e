package dev.rollcall.agent.store.etcd.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.rollcall.agent.store.etcd.serving.Access;
import dev.rollcall.agent.store.etcd.serving.SharedComponents;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.storage.api.AccessToken;
import dev.rollcall.storage.api.AuthDisableRequest;
import dev.rollcall.storage.api.AuthEnableRequest;
import dev.rollcall.storage.api.AuthRoleAddRequest;
import dev.rollcall.storage.api.AuthRoleDeleteRequest;
import dev.rollcall.storage.api.AuthRoleGetRequest;
import dev.rollcall.storage.api.AuthRoleGetResponse;
import dev.rollcall.storage.api.AuthRoleGrantPermissionRequest;
import dev.rollcall.storage.api.AuthRoleListResponse;
import dev.rollcall.storage.api.AuthRoleRevokePermissionRequest;
import dev.rollcall.storage.api.AuthStatusResponse;
import dev.rollcall.storage.api.AuthUserAddRequest;
import dev.rollcall.storage.api.AuthUserChangePasswordRequest;
import dev.rollcall.storage.api.AuthUserDeleteRequest;
import dev.rollcall.storage.api.AuthUserGetRequest;
import dev.rollcall.storage.api.AuthUserGetResponse;
import dev.rollcall.storage.api.AuthUserGrantRoleRequest;
import dev.rollcall.storage.api.AuthUserListResponse;
import dev.rollcall.storage.api.AuthUserRevokeRoleRequest;
import dev.rollcall.storage.api.AuthenticateRequest;
import dev.rollcall.storage.api.AuthenticateResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.Role;
import dev.rollcall.storage.api.User;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.auth.Principal;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;

/** The Auth service. Passwords are hashed before they reach the log. */
public final class AuthService {
    private static final String NO_PASSWORD = "auth: authentication failed, password was given for no password user";

    /** What the role {@code root} may do, whatever permissions are granted to it. */
    private static final Permission EVERYTHING = Permission.newBuilder()
            .setPermType(Permission.Type.READWRITE)
            .setRangeEnd(ByteString.copyFrom(new byte[1]))
            .build();

    private final SharedComponents shared;
    private final Access access;
    private final Passwords passwords;
    private final Tokens tokens;

    AuthService(SharedComponents shared, Passwords passwords, Tokens tokens) {
        this.shared = shared;
        this.access = shared.access();
        this.passwords = passwords;
        this.tokens = tokens;
    }

    public Future<byte[]> call(EtcdMethod method, byte[] request, CallContext context) {
        return switch (method) {
            case AUTHENTICATE -> authenticate(Requests.parse(AuthenticateRequest.parser(), request), context);
            case AUTH_STATUS, USER_GET, USER_LIST, ROLE_GET, ROLE_LIST ->
                shared.awaitReadIndex(context).map(now -> read(method, request, context));
            case USER_ADD -> addUser(Requests.parse(AuthUserAddRequest.parser(), request), context);
            case USER_CHANGE_PASSWORD ->
                changePassword(Requests.parse(AuthUserChangePasswordRequest.parser(), request), context);
            case AUTH_ENABLE -> change(CommandKind.AUTH_ENABLE, AuthEnableRequest.parser(), request, context);
            case AUTH_DISABLE -> change(CommandKind.AUTH_DISABLE, AuthDisableRequest.parser(), request, context);
            case USER_DELETE -> change(CommandKind.USER_DELETE, AuthUserDeleteRequest.parser(), request, context);
            case USER_GRANT_ROLE ->
                change(CommandKind.USER_GRANT_ROLE, AuthUserGrantRoleRequest.parser(), request, context);
            case USER_REVOKE_ROLE ->
                change(CommandKind.USER_REVOKE_ROLE, AuthUserRevokeRoleRequest.parser(), request, context);
            case ROLE_ADD -> change(CommandKind.ROLE_ADD, AuthRoleAddRequest.parser(), request, context);
            case ROLE_DELETE -> change(CommandKind.ROLE_DELETE, AuthRoleDeleteRequest.parser(), request, context);
            case ROLE_GRANT_PERMISSION ->
                change(CommandKind.ROLE_GRANT_PERMISSION, AuthRoleGrantPermissionRequest.parser(), request, context);
            case ROLE_REVOKE_PERMISSION ->
                change(CommandKind.ROLE_REVOKE_PERMISSION, AuthRoleRevokePermissionRequest.parser(), request, context);
            default -> throw new IllegalArgumentException(method + " does not belong to the Auth service");
        };
    }

    /** Writes a request of a client unchanged. An invalid one must not reach the log, which all members have to decode. */
    private Future<byte[]> change(
            CommandKind kind, Parser<? extends MessageLite> parser, byte[] request, CallContext context) {
        var unused = Requests.parse(parser, request);
        return shared.writes().write(kind, request, context);
    }

    private Future<byte[]> addUser(AuthUserAddRequest request, CallContext context) {
        AuthUserAddRequest.Builder user = request.toBuilder().clearPassword().clearHashedPassword();
        boolean noPassword = request.getOptions().getNoPassword();
        Future<String> hash = noPassword ? Future.succeededFuture("") : hash(request.getPassword(), context);
        return hash.compose(text -> shared.writes()
                .write(
                        CommandKind.USER_ADD,
                        user.setHashedPassword(text).build().toByteArray(),
                        context));
    }

    /** Without a password, the hash in the request applies, as in etcd. */
    private Future<byte[]> changePassword(AuthUserChangePasswordRequest request, CallContext context) {
        AuthUserChangePasswordRequest.Builder user = request.toBuilder().clearPassword();
        Future<String> hash = request.getPassword().isEmpty()
                ? Future.succeededFuture(decoded(request.getHashedPassword()))
                : hash(request.getPassword(), context);
        return hash.map(user::setHashedPassword)
                .compose(hashed -> shared.writes()
                        .write(CommandKind.USER_CHANGE_PASSWORD, hashed.build().toByteArray(), context));
    }

    /** etcd's clients send hashes in Base64. */
    private static String decoded(String hash) {
        try {
            return new String(Base64.getDecoder().decode(hash), StandardCharsets.US_ASCII);
        } catch (IllegalArgumentException e) {
            throw new EtcdException(GrpcStatus.UNKNOWN, NO_PASSWORD);
        }
    }

    /** Hashes a password. Only root may make this member do that work. */
    private Future<String> hash(String password, CallContext context) {
        access.requireRoot(context);
        return passwords.hash(password);
    }

    private byte[] read(EtcdMethod method, byte[] request, CallContext context) {
        AuthState state = access.state();
        MessageLite.Builder body = switch (method) {
            case AUTH_STATUS -> {
                // Needs no user, but an invalid token is an error as in all other calls.
                var unused = access.principal(context);
                yield AuthStatusResponse.newBuilder()
                        .setEnabled(state.enabled())
                        .setAuthRevision(state.revision());
            }
            case USER_GET -> user(Requests.parse(AuthUserGetRequest.parser(), request), context);
            case ROLE_GET -> role(Requests.parse(AuthRoleGetRequest.parser(), request), context);
            case USER_LIST -> {
                access.requireRoot(context);
                yield AuthUserListResponse.newBuilder()
                        .addAllUsers(state.users().keySet());
            }
            default -> {
                access.requireRoot(context);
                yield AuthRoleListResponse.newBuilder()
                        .addAllRoles(state.roles().keySet());
            }
        };
        return shared.response(body.build());
    }

    /** Users may read their own roles. */
    private AuthUserGetResponse.Builder user(AuthUserGetRequest request, CallContext context) {
        Principal principal = access.principal(context);
        if (principal.isAnonymous()
                || principal.via() != null
                || !principal.user().equals(request.getName())) {
            access.state().checkRoot(principal);
        }
        User user = access.state().user(request.getName());
        if (user == null) {
            throw EtcdError.USER_NOT_FOUND.exception();
        }
        return AuthUserGetResponse.newBuilder().addAllRoles(user.getRolesList());
    }

    /** Users may read the permissions of their roles. */
    private AuthRoleGetResponse.Builder role(AuthRoleGetRequest request, CallContext context) {
        AuthState state = access.state();
        Principal principal = access.principal(context);
        if (!state.hasRole(principal, request.getRole())) {
            state.checkRoot(principal);
        }
        Role role = state.roles().get(request.getRole());
        if (role == null) {
            throw EtcdError.ROLE_NOT_FOUND.exception();
        }
        boolean root = request.getRole().equals(AuthState.ROOT);
        return AuthRoleGetResponse.newBuilder().addAllPerm(root ? List.of(EVERYTHING) : role.getKeyPermissionList());
    }

    /**
     * A long-lived token of the user counts as its password, for clients that can send nothing else. They get that token back, so
     * that their login needs neither bcrypt nor a quorum.
     */
    private Future<byte[]> authenticate(AuthenticateRequest request, CallContext context) {
        return isOwnToken(request)
                ? Future.succeededFuture(loggedIn(request.getPassword()))
                : shared.awaitReadIndex(context)
                        .compose(caughtUp -> isOwnToken(request)
                                ? Future.succeededFuture(loggedIn(request.getPassword()))
                                : logIn(request, context));
    }

    /** Ends the token of a call on every member. Any user may, so the command has the identity of root. */
    Future<byte[]> logOut(CallContext context) {
        if (!access.state().enabled()) {
            throw EtcdError.AUTH_NOT_ENABLED.exception();
        }
        Principal principal = access.principal(context);
        access.state().checkUser(principal);
        String token = context.token();
        if (token == null || principal.via() != null || TokenFormats.idOf(token) != null) {
            throw new EtcdException(
                    GrpcStatus.INVALID_ARGUMENT,
                    "rollcall: only the token of a login can end itself: end a long-lived one with rollcall token revoke");
        }
        byte[] ended = tokens.end(principal.user(), token).toByteArray();
        Caller root = new Caller(Caller.Kind.AGENT, context.caller().address(), null, AuthState.ROOT);
        return shared.writes().write(CommandKind.TOKEN_CREATE, ended, context.withCaller(root));
    }

    private boolean isOwnToken(AuthenticateRequest request) {
        AccessToken token = LongLivedTokens.find(access.state(), request.getPassword());
        return access.state().enabled() && token != null && token.getUser().equals(request.getName());
    }

    private byte[] loggedIn(String token) {
        return shared.response(AuthenticateResponse.newBuilder().setToken(token).build());
    }

    private Future<byte[]> logIn(AuthenticateRequest request, CallContext context) {
        if (context.isInternal() && request.getName().equals(context.commonName())) {
            // A voter without a password needs a token for its calls to other members.
            return tokens.issue(request.getName(), context).map(this::loggedIn);
        }
        return verify(request)
                .compose(checked -> tokens.issue(request.getName(), context).compose(token -> {
                    // The password may have changed while it was verified.
                    User now = access.state().user(request.getName());
                    return now != null && now.equals(checked)
                            ? Future.succeededFuture(loggedIn(token))
                            : authenticate(request, context);
                }));
    }

    /** Completes with the user if the password is correct. */
    private Future<User> verify(AuthenticateRequest request) {
        AuthState state = access.state();
        if (!state.enabled()) {
            throw EtcdError.AUTH_NOT_ENABLED.exception();
        }
        User user = state.user(request.getName());
        if (user != null && user.getOptions().getNoPassword()) {
            throw new EtcdException(GrpcStatus.UNKNOWN, NO_PASSWORD);
        }
        Future<Boolean> matches = user == null
                ? passwords.matchesNothing(request.getName(), request.getPassword())
                : passwords.matches(
                        request.getName(),
                        request.getPassword(),
                        user.getPassword().toStringUtf8());
        return matches.map(correct -> {
            if (!correct || user == null) {
                throw EtcdError.AUTH_FAILED.exception();
            }
            return user;
        });
    }
}
