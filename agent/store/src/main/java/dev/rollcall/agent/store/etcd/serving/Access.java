package dev.rollcall.agent.store.etcd.serving;

import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.storage.api.AccessToken;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.UserNames;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.auth.RequestAccess;
import dev.rollcall.storage.auth.TrustState;
import io.vertx.core.Future;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Determines the user of a call, and checks its permissions. While authentication is disabled everything is allowed. Writes
 * are checked by the state machine. Any event loop. Checks throw {@link dev.rollcall.storage.api.EtcdException}s.
 */
public final class Access {
    private final StoreViews store;
    private final TokenVerifier tokens;

    /** Verifies the tokens of clients. */
    @FunctionalInterface
    public interface TokenVerifier {
        /** The user of the token; null if it is invalid or has expired. */
        @Nullable
        Principal verify(String token);
    }

    public Access(StoreViews store, TokenVerifier tokens) {
        this.store = store;
        this.tokens = tokens;
    }

    /** The current users, roles and permissions. */
    public AuthState state() {
        return store.auth().state();
    }

    /** The user of a call: that of its token, otherwise that of its certificate. */
    public Principal principal(CallContext context) {
        if (!state().enabled()) {
            return Principal.ANONYMOUS;
        }
        String token = context.caller().token();
        if (token != null) {
            TokenFormats.Forwarded forwarded = TokenFormats.Forwarded.parse(token);
            Principal user = tokens.verify(forwarded == null ? token : forwarded.agentToken());
            if (user == null) {
                throw EtcdError.INVALID_AUTH_TOKEN.exception();
            }
            return known(forwarded == null ? user : user.naming(userOf(forwarded.commonName())));
        }
        String commonName = context.caller().commonName();
        Caller.Claim claim = context.caller().claim();
        if (claim != null) {
            if (!state().trust().hasAuthority()) {
                return Principal.ANONYMOUS;
            }
            Principal agent = state().principal(claim.agentKey(), Principal.ANY_REVISION);
            String named = userOf(claim.user());
            return named.equals(agent.user()) ? agent : known(agent.naming(named));
        }
        // This process names the user of the voters, which may not have been created.
        return commonName == null || (context.isInternal() && state().user(commonName) == null)
                ? Principal.ANONYMOUS
                : known(state().principal(commonName, Principal.ANY_REVISION));
    }

    private String userOf(String name) {
        return state().principal(name, Principal.ANY_REVISION).user();
    }

    /** Whether the caller has a key that this member does not know, and that may have been enrolled at another one. */
    public boolean hasUnknownKey(CallContext context) {
        Caller.Claim claim = context.caller().claim();
        return claim == null
                ? isUnknownKey(context.commonName())
                : isUnknownKey(claim.agentKey()) || isUnknownKey(claim.user());
    }

    private boolean isUnknownKey(@Nullable String name) {
        TrustState trust = state().trust();
        return UserNames.isFingerprint(name)
                && !trust.enrollments().containsKey(name)
                && !trust.revocations().containsKey(name);
    }

    /** The token that proves the identity of a call: that of the client, or of the agent that has verified its certificate. */
    public static @Nullable String verifiedToken(CallContext context) {
        String token = context.token();
        TokenFormats.Forwarded forwarded = token == null ? null : TokenFormats.Forwarded.parse(token);
        return forwarded == null ? token : forwarded.agentToken();
    }

    /** The end of the long-lived token of a call, in milliseconds since 1970; 0 for none. */
    public long expiresMs(CallContext context) {
        String id = TokenFormats.idOf(verifiedToken(context));
        AccessToken token = id == null ? null : state().tokens().get(id);
        return token == null ? 0 : token.getExpiresMs();
    }

    /** Checks that the long-lived token of an open stream is still valid. Other tokens are checked at its start only, as in etcd. */
    public void recheckToken(CallContext context) {
        if (TokenFormats.idOf(verifiedToken(context)) != null) {
            var unused = principal(context);
        }
    }

    /** Checks a write for both users of a forwarded certificate. The state machine checks the agent again, whose token is verified. */
    void checkForwarded(Principal principal, CommandKind kind, byte[] body) {
        RequestAccess request = new RequestAccess(state(), principal, store.leases());
        switch (kind) {
            case PUT -> request.check(Requests.parse(PutRequest.parser(), body));
            case DELETE_RANGE -> request.check(Requests.parse(DeleteRangeRequest.parser(), body));
            case TXN -> request.check(Requests.parse(TxnRequest.parser(), body));
            case LEASE_GRANT -> state().checkUser(principal);
            case LEASE_REVOKE ->
                request.checkLeaseWrite(
                        Requests.parse(LeaseRevokeRequest.parser(), body).getID());
            default -> state().checkRoot(principal);
        }
    }

    /** Certificates and JSON Web Tokens can name any user. */
    private static Principal known(Principal principal) {
        if (principal.user().length() > Principal.NAME_MAX) {
            throw EtcdError.PERMISSION_DENIED.exception();
        }
        return principal;
    }

    /** Checks that the call is authenticated. This process needs no user to read its own state. */
    public void requireUser(CallContext context) {
        if (!context.isInternal()) {
            state().checkUser(principal(context));
        }
    }

    /** Checks that the user has the role {@code root}. */
    public void requireRoot(CallContext context) {
        state().checkRoot(principal(context));
    }

    /** Runs a check for the user of a call, unless authentication is disabled. */
    public void check(CallContext context, Consumer<RequestAccess> check) {
        AuthState now = state();
        if (now.enabled()) {
            check.accept(access(now, context));
        }
    }

    /**
     * Reads data that the user may read. The permission is checked before, and again if it may have been revoked before the
     * data was read.
     *
     * @param check throws if the user may not read the data
     */
    public <T> Future<T> read(CallContext context, Consumer<RequestAccess> check, Supplier<Future<T>> read) {
        AuthState before = state();
        if (before.enabled()) {
            check.accept(access(before, context));
        }
        Future<T> response = read.get();
        if (response.isComplete()) {
            recheck(before, context, check);
            return response;
        }
        return response.map(data -> {
            recheck(before, context, check);
            return data;
        });
    }

    private void recheck(AuthState before, CallContext context, Consumer<RequestAccess> check) {
        AuthState now = state();
        if (now != before) {
            check.accept(access(now, context));
        }
    }

    private RequestAccess access(AuthState state, CallContext context) {
        return new RequestAccess(state, principal(context), store.leases());
    }
}
