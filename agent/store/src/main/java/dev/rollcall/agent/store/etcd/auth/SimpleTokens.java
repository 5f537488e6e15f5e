package dev.rollcall.agent.store.etcd.auth;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.store.etcd.serving.MemberComponents;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.storage.api.AccessToken;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.auth.AuthListener;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.auth.TokenGrant;
import dev.rollcall.storage.files.Sha256;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * etcd's simple tokens: 16 random letters, a point, and the log index of the login. Every member applies the login and then knows
 * the token, which expires on a member that does not see it for some time. Members keep and exchange only hashes of the
 * letters. A member that restarts or installs a snapshot forgets tokens, and clients log in again. Thread-safe.
 */
final class SimpleTokens implements Tokens, AuthListener {
    /** Limit of valid tokens. The one that was not used for the longest time is dropped. */
    static final int TOKENS_MAX = 100_000;

    private static final String LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    private static final int SECRET_LETTERS = 16;
    private static final char INDEX_SEPARATOR = '.';

    private static final class Session {
        final String user;
        final long index;
        long usedNanos;

        Session(String user, long index, long usedNanos) {
            this.user = user;
            this.index = index;
            this.usedNanos = usedNanos;
        }
    }

    private final long ttlNanos;
    private final LongSupplier nanos;
    private final MemberComponents parts;
    private final EtcdLimits limits;
    private final Runnable onChange;
    private final SecureRandom random = new SecureRandom();
    /** Sessions by the hash of the token's letters, the least recently used first. Guarded by itself. */
    private final Map<ByteString, Session> sessions = new LinkedHashMap<>(16, 0.75f, true);

    /**
     * @param ttl how long a token is valid after its last use
     * @param onChange called after the tokens have followed a change of users, roles or permissions
     */
    SimpleTokens(Duration ttl, LongSupplier nanos, MemberComponents parts, EtcdLimits limits, Runnable onChange) {
        this.ttlNanos = ttl.toNanos();
        this.nanos = nanos;
        this.parts = parts;
        this.limits = limits;
        this.onChange = onChange;
    }

    @Override
    public Future<String> issue(String user, CallContext context) {
        String secret = newSecret();
        byte[] grant = new TokenGrant(user, hash(secret)).encode();
        return parts.proposer()
                .propose(CommandKind.AUTHENTICATE, grant, limits.timeoutMs(context.timeoutMs()))
                .map(login -> {
                    if (login.error() != null) {
                        throw login.error();
                    }
                    return secret + INDEX_SEPARATOR + login.index();
                });
    }

    /** A member forgets the token when it applies the record, which therefore need not last. */
    @Override
    public AccessToken end(String user, String token) {
        return EndedLogins.of(user, hash(token.substring(0, token.indexOf(INDEX_SEPARATOR))), 0);
    }

    private String newSecret() {
        return random.ints(SECRET_LETTERS, 0, LETTERS.length())
                .collect(StringBuilder::new, (text, i) -> text.append(LETTERS.charAt(i)), StringBuilder::append)
                .toString();
    }

    static ByteString hash(String secret) {
        return ByteString.copyFrom(Sha256.create().digest(secret.getBytes(StandardCharsets.UTF_8)));
    }

    /** The log index in a token; 0 if it is not a simple token. */
    @Override
    public long requiredIndex(String token) {
        int separator = token.indexOf(INDEX_SEPARATOR);
        try {
            return separator < 0 ? 0 : Long.parseLong(token, separator + 1, token.length(), 10);
        } catch (NumberFormatException e) {
            return 0;
        }
    }

    @Override
    public @Nullable Principal verify(String token) {
        int separator = token.indexOf(INDEX_SEPARATOR);
        if (separator < 0) {
            return null;
        }
        ByteString hash = hash(token.substring(0, separator));
        synchronized (sessions) {
            Session session = sessions.get(hash);
            if (session == null || session.index != requiredIndex(token)) {
                return null;
            }
            long now = nanos.getAsLong();
            if (now - session.usedNanos >= ttlNanos) {
                sessions.remove(hash);
                return null;
            }
            session.usedNanos = now;
            return Principal.of(session.user);
        }
    }

    /** Number of tokens, expired ones included. */
    int size() {
        synchronized (sessions) {
            return sessions.size();
        }
    }

    @Override
    public void loggedIn(TokenGrant grant, long index) {
        long now = nanos.getAsLong();
        synchronized (sessions) {
            sessions.put(grant.hash(), new Session(grant.user(), index, now));
            for (Iterator<Session> oldest = sessions.values().iterator(); oldest.hasNext(); ) {
                Session session = oldest.next();
                if (sessions.size() <= TOKENS_MAX && now - session.usedNanos < ttlNanos) {
                    break;
                }
                oldest.remove();
            }
        }
    }

    @Override
    public void loggedOut(String user) {
        synchronized (sessions) {
            sessions.values().removeIf(session -> session.user.equals(user));
        }
    }

    @Override
    public void replaced() {
        synchronized (sessions) {
            sessions.clear();
        }
    }

    @Override
    public void changed() {
        AuthState state = parts.store().auth().state();
        if (!state.enabled()) {
            replaced();
        }
        Collection<AccessToken> ended = EndedLogins.in(state);
        synchronized (sessions) {
            ended.forEach(token -> sessions.remove(token.getHash()));
        }
        onChange.run();
    }
}
