package dev.rollcall.agent.store.etcd.auth;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.tls.Pem;
import dev.rollcall.registry.platform.settings.WatchedFile;
import dev.rollcall.storage.api.AccessToken;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.auth.Principal;
import io.jsonwebtoken.Claims;
import io.jsonwebtoken.JwtException;
import io.jsonwebtoken.JwtParser;
import io.jsonwebtoken.JwtParserBuilder;
import io.jsonwebtoken.Jwts;
import io.jsonwebtoken.security.SecureDigestAlgorithm;
import io.vertx.core.Future;
import java.io.IOException;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.UUID;
import java.util.function.LongSupplier;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * JSON Web Tokens with etcd's claims: {@code username}, {@code revision} of the auth store, and {@code exp}. A token is invalid as
 * soon as users or permissions change, or the files of the keys. Source: etcd v3.7, {@code server/auth/jwt.go}.
 */
final class JwtTokens implements Tokens {
    private static final Logger log = LoggerFactory.getLogger(JwtTokens.class);
    private static final String USER = "username";
    private static final String REVISION = "revision";
    private static final byte[] NO_FILE = new byte[0];

    private final MemberConfig.Jwt options;
    private final LongSupplier revision;
    private final SecureDigestAlgorithm<Key, ?> algorithm;
    private volatile Keys keys;

    /**
     * The keys in use.
     *
     * @param files latest content of the files, compared by identity
     * @param signing null on a member that only verifies tokens
     */
    private record Keys(List<byte[]> files, @Nullable Key signing, JwtParser parser) {}

    /**
     * Reads the keys.
     *
     * @param revision current revision of the auth store
     * @throws StartException if the algorithm is unknown or a key does not fit it
     */
    JwtTokens(MemberConfig.Jwt options, LongSupplier revision) {
        this.options = options;
        this.revision = revision;
        this.algorithm = algorithm(options.method());
        try {
            for (WatchedFile<byte[]> file : Arrays.asList(options.privateKey(), options.publicKey())) {
                if (file != null) {
                    file.load();
                }
            }
            keys = parse(files());
        } catch (IOException | JwtException | IllegalArgumentException e) {
            throw new StartException("--auth-token cannot be used: " + e.getMessage(), e);
        }
    }

    /** The private and the public key; {@link #NO_FILE} for one that is not configured. */
    private List<byte[]> files() {
        return List.of(content(options.privateKey()), content(options.publicKey()));
    }

    private static byte[] content(@Nullable WatchedFile<byte[]> file) {
        return file == null ? NO_FILE : file.value();
    }

    private Keys parse(List<byte[]> files) throws IOException {
        JwtParserBuilder verifier = Jwts.parser().sig().clear().add(algorithm).and();
        Keys parsed;
        if (options.method().startsWith("HS")) {
            if (options.privateKey() == null) {
                throw new IOException("priv-key is missing");
            }
            SecretKey secret = new SecretKeySpec(files.get(0), options.method().replace("HS", "HmacSHA"));
            parsed = new Keys(files, secret, verifier.verifyWith(secret).build());
        } else {
            PrivateKey own = options.privateKey() == null ? null : Pem.privateKey(files.get(0));
            var parser = verifier.verifyWith(publicKey(files.get(1), own)).build();
            parsed = new Keys(files, own, parser);
        }
        if (parsed.signing() != null && verify(sign("root", parsed.signing()), parsed) == null) {
            throw new IOException("pub-key does not belong to priv-key");
        }
        return parsed;
    }

    /** The keys of the current files, or the last ones that were valid. */
    private Keys keys() {
        List<byte[]> files = files();
        Keys current = keys;
        if (!files.equals(current.files())) {
            try {
                current = parse(files);
            } catch (IOException | JwtException | IllegalArgumentException e) {
                log.warn("--auth-token: {}; the previous keys stay in use", e.getMessage());
                current = new Keys(files, current.signing(), current.parser());
            }
            keys = current;
        }
        return current;
    }

    @SuppressWarnings("unchecked") // the library checks the type of the key when it is used
    private static SecureDigestAlgorithm<Key, ?> algorithm(String name) {
        SecureDigestAlgorithm<?, ?> known = Jwts.SIG.get().get(name);
        if (known == null || known.equals(Jwts.SIG.NONE)) {
            throw new StartException("--auth-token has an unknown sign-method '" + name + "': use one of "
                    + String.join(", ", Jwts.SIG.get().keySet()));
        }
        return (SecureDigestAlgorithm<Key, ?>) known;
    }

    private PublicKey publicKey(byte[] file, @Nullable PrivateKey own) throws IOException {
        if (options.publicKey() != null) {
            return Pem.publicKey(file);
        }
        if (own == null) {
            throw new IOException("it needs pub-key, priv-key or both");
        }
        return Pem.publicKey(own);
    }

    private String sign(String user, Key key) {
        return Jwts.builder()
                // Two logins in one second must not share a token, which a logout would end for both.
                .id(UUID.randomUUID().toString())
                .claim(USER, user)
                .claim(REVISION, revision.getAsLong())
                .expiration(Date.from(Instant.now().plus(options.ttl())))
                .signWith(key, algorithm)
                .compact();
    }

    @Override
    public Future<String> issue(String user, CallContext context) {
        Key signingKey = keys().signing();
        return signingKey == null
                ? Future.failedFuture(
                        new EtcdException(GrpcStatus.UNKNOWN, "auth: token signing attempted with verify-only key"))
                : Future.succeededFuture(sign(user, signingKey));
    }

    @Override
    public AccessToken end(String user, String token) {
        Date end = keys().parser().parseSignedClaims(token).getPayload().getExpiration();
        return EndedLogins.of(
                user,
                hash(token),
                end == null ? Long.MAX_VALUE : end.toInstant().toEpochMilli());
    }

    @Override
    public boolean isEnded(AuthState state, String token) {
        return EndedLogins.has(state, hash(token));
    }

    /** Leaves out the signature, which has several valid forms. */
    private static ByteString hash(String token) {
        return SimpleTokens.hash(token.substring(0, token.lastIndexOf('.')));
    }

    @Override
    public @Nullable Principal verify(String token) {
        return verify(token, keys());
    }

    private static @Nullable Principal verify(String token, Keys keys) {
        try {
            Claims claims = keys.parser().parseSignedClaims(token).getPayload();
            String user = claims.get(USER, String.class);
            Number valid = claims.get(REVISION, Number.class);
            return user == null || user.isEmpty() || valid == null ? null : new Principal(user, valid.longValue());
        } catch (JwtException | IllegalArgumentException e) {
            return null;
        }
    }
}
