package dev.rollcall.agent.store.etcd.auth;

import dev.rollcall.agent.store.etcd.serving.Access;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.store.etcd.serving.MemberComponents;
import dev.rollcall.agent.store.etcd.serving.ReadWorkers;
import dev.rollcall.agent.store.etcd.serving.SharedComponents;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.registry.platform.runtime.Platform;
import dev.rollcall.storage.api.AccessToken;
import dev.rollcall.storage.auth.AuthTable;
import dev.rollcall.storage.auth.Principal;
import org.jspecify.annotations.Nullable;

/** Authentication of the clients of a member. */
public final class Authentication {
    /** Limit of running and queued password checks; more are refused. */
    static final int PASSWORD_CHECKS_MAX = 1_000;

    private final MemberComponents parts;
    private final ReadWorkers workers;
    private final Passwords passwords;
    private final SimpleTokens simpleTokens;
    private final Tokens tokens;
    private final Access access;

    /**
     * @param options settings of the operator
     * @param changed called on the apply thread when users, roles or permissions have changed
     */
    public Authentication(
            MemberRuntime runtime,
            MemberComponents parts,
            MemberConfig.Auth options,
            EtcdLimits limits,
            Runnable changed) {
        this.parts = parts;
        AuthTable table = parts.store().auth();
        int threads = Math.max(1, Platform.CURRENT.processors() / 2);
        this.workers =
                new ReadWorkers(runtime, "passwords", threads, PASSWORD_CHECKS_MAX, limits.requestTimeoutMs(), 0);
        this.passwords = new Passwords(workers, new RecentLogins(runtime), options.bcryptCost());
        this.simpleTokens = new SimpleTokens(options.tokenTtl(), runtime::nanoTime, parts, limits, changed);
        MemberConfig.Jwt jwt = options.jwt();
        this.tokens = jwt == null
                ? simpleTokens
                : new JwtTokens(jwt, () -> table.state().revision());
        this.access = new Access(parts.store(), this::verify);
        table.listen(simpleTokens);
    }

    private @Nullable Principal verify(String token) {
        if (TokenFormats.idOf(token) == null) {
            Principal user = tokens.verify(token);
            return user == null || tokens.isEnded(access.state(), token) ? null : user;
        }
        AccessToken stored = LongLivedTokens.find(access.state(), token);
        return stored == null ? null : Principal.of(stored.getUser());
    }

    /** Checks the permissions of clients. */
    public Access access() {
        return access;
    }

    /** The Auth service. */
    public AuthService service(SharedComponents shared) {
        return new AuthService(shared, passwords, tokens);
    }

    /** Whether this member has not applied the login of the caller yet, and must catch up before it serves the call. */
    public boolean isBehind(CallContext context) {
        String token = Access.verifiedToken(context);
        if (token == null) {
            return access.hasUnknownKey(context);
        }
        String id = TokenFormats.idOf(token);
        if (id != null) {
            // It may be new. Without a leader it is refused at once.
            return parts.info().soft().leader() != 0
                    && access.state().enabled()
                    && !access.state().tokens().containsKey(id);
        }
        return tokens.requiredIndex(token) > parts.info().appliedIndex();
    }

    /** Number of valid tokens, expired ones included until the next login. */
    public int tokens() {
        return simpleTokens.size();
    }

    /** Number of running and queued password checks. */
    public int pendingPasswords() {
        return workers.pending();
    }
}
