package dev.rollcall.agent.store.etcd.auth;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.storage.api.AccessToken;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.TokenCreateRequest;
import dev.rollcall.storage.api.TokenCreateResponse;
import dev.rollcall.storage.auth.AuthState;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tokens that last until they are revoked, their time is over or their user is deleted. The auth store has their hashes, so they
 * outlast restarts and changes of roles. 160 random bits need no slow hash.
 */
final class LongLivedTokens {
    private static final int ID_BYTES = 6;
    private static final int SECRET_BYTES = 20;
    private static final int DESCRIPTION_MAX = 200;
    private static final long TTL_SECONDS_MAX = TimeUnit.DAYS.toSeconds(36_500);
    private static final SecureRandom RANDOM = new SecureRandom();

    private LongLivedTokens() {}

    /** Returns a new token with its hash. It is valid once the auth store has it. */
    static TokenCreateResponse create(TokenCreateRequest request) {
        long ttlSeconds = request.getTtlSeconds();
        if (ttlSeconds < 0 || ttlSeconds > TTL_SECONDS_MAX) {
            throw new EtcdException(
                    GrpcStatus.INVALID_ARGUMENT, "rollcall: the TTL of a token is out of range: use at most 100 years");
        }
        if (request.getDescription().length() > DESCRIPTION_MAX) {
            throw new EtcdException(
                    GrpcStatus.INVALID_ARGUMENT,
                    "rollcall: the description of a token is too long: use at most " + DESCRIPTION_MAX + " characters");
        }
        String id = random(ID_BYTES);
        String secret = TokenFormats.longLived(id, random(SECRET_BYTES));
        long nowMs = System.currentTimeMillis();
        return TokenCreateResponse.newBuilder()
                .setSecret(secret)
                .setToken(AccessToken.newBuilder()
                        .setId(id)
                        .setUser(request.getUser())
                        .setHash(SimpleTokens.hash(secret))
                        .setDescription(request.getDescription())
                        .setCreatedMs(nowMs)
                        .setExpiresMs(ttlSeconds == 0 ? 0 : nowMs + TimeUnit.SECONDS.toMillis(ttlSeconds)))
                .build();
    }

    private static String random(int length) {
        byte[] bytes = new byte[length];
        RANDOM.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    /** Returns what the store has of a token; null unless it is a valid long-lived one. */
    static @Nullable AccessToken find(AuthState state, String secret) {
        String id = TokenFormats.idOf(secret);
        AccessToken token = id == null ? null : state.tokens().get(id);
        if (token == null || (token.getExpiresMs() != 0 && token.getExpiresMs() <= System.currentTimeMillis())) {
            return null;
        }
        ByteString hash = SimpleTokens.hash(secret);
        return MessageDigest.isEqual(hash.toByteArray(), token.getHash().toByteArray()) ? token : null;
    }
}
