package dev.rollcall.agent.store.etcd.auth;

import io.jsonwebtoken.Claims;
import io.jsonwebtoken.JwsHeader;
import io.jsonwebtoken.JwtException;
import io.jsonwebtoken.Jwts;
import io.jsonwebtoken.security.Jwks;
import java.security.Key;
import java.util.HashMap;
import java.util.Map;

/**
 * Verifies the tokens that Kubernetes gives a pod for its ServiceAccount. Source: Kubernetes, "Service account issuer discovery".
 *
 * @param keys of the API server, by id
 */
public record AccountTokens(Map<String, Key> keys) {
    private static final long CLOCK_SKEW_SECONDS = 60;

    /** What a token says of its pod. */
    public record Pod(String namespace, String account, String name) {
        /** Reads the claims of a token, or throws {@link IllegalArgumentException}. */
        public static Pod of(Map<String, ?> claims) {
            if (claims.get("kubernetes.io") instanceof Map<?, ?> own
                    && own.get("namespace") instanceof String namespace
                    && own.get("serviceaccount") instanceof Map<?, ?> account
                    && account.get("name") instanceof String accountName
                    && own.get("pod") instanceof Map<?, ?> pod
                    && pod.get("name") instanceof String name) {
                return new Pod(namespace, accountName, name);
            }
            throw new IllegalArgumentException("it is not bound to a pod");
        }

        /** Returns its name as a host. A namespace has no dot, so no two pods share it. */
        public String hostName() {
            return namespace + "." + name;
        }
    }

    /** Reads a JSON Web Key Set, or throws {@link IllegalArgumentException}. */
    public static AccountTokens of(String keySet) {
        try {
            Map<String, Key> keys = new HashMap<>();
            Jwks.setParser().build().parse(keySet).forEach(key -> keys.put(key.getId(), key.toKey()));
            return new AccountTokens(keys);
        } catch (JwtException e) {
            throw new IllegalArgumentException("its keys cannot be read: " + e.getMessage(), e);
        }
    }

    /** Returns the pod of a valid token for this audience, or throws {@link IllegalArgumentException}. */
    public Pod verify(String token, String audience) {
        try {
            Claims claims = Jwts.parser()
                    .keyLocator(header -> header instanceof JwsHeader signed ? keys.get(signed.getKeyId()) : null)
                    .requireAudience(audience)
                    .clockSkewSeconds(CLOCK_SKEW_SECONDS)
                    .build()
                    .parseSignedClaims(token)
                    .getPayload();
            if (claims.getExpiration() == null) {
                throw new IllegalArgumentException("it does not expire");
            }
            return Pod.of(claims);
        } catch (JwtException e) {
            // The message can quote the token.
            throw new IllegalArgumentException(
                    "it has expired, is not signed by this Kubernetes cluster, or lacks the audience " + audience);
        }
    }
}
