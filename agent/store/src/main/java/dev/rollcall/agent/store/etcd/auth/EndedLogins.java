package dev.rollcall.agent.store.etcd.auth;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.AccessToken;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.auth.UserTokens;
import java.util.Collection;
import java.util.HexFormat;

/**
 * The records of the tokens whose users have logged out. They are stored among the long-lived tokens, so that they reach every
 * member, outlast restarts, count towards the same limits and are dropped when they have expired. They admit no one.
 */
final class EndedLogins {
    private static final String PREFIX = UserTokens.ENDED_LOGIN;

    private EndedLogins() {}

    /** @param expiresMs until when a member could take the token for valid without this record */
    static AccessToken of(String user, ByteString hash, long expiresMs) {
        long nowMs = System.currentTimeMillis();
        return AccessToken.newBuilder()
                .setId(id(hash))
                .setUser(user)
                .setHash(hash)
                .setCreatedMs(nowMs)
                .setExpiresMs(Math.max(nowMs, expiresMs))
                .build();
    }

    private static String id(ByteString hash) {
        return PREFIX + HexFormat.of().formatHex(hash.toByteArray());
    }

    static Collection<AccessToken> in(AuthState state) {
        return state.tokens().subMap(PREFIX, PREFIX + Character.MAX_VALUE).values();
    }

    static boolean has(AuthState state, ByteString hash) {
        return state.tokens().containsKey(id(hash));
    }

    static boolean isRecord(String id) {
        return id.startsWith(PREFIX);
    }
}
