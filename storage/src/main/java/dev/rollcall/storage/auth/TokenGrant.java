package dev.rollcall.storage.auth;

import com.google.protobuf.ByteString;

/**
 * Body of a login in the log.
 *
 * @param user user that has logged in
 * @param hash SHA-256 of the secret part of the token
 */
public record TokenGrant(String user, ByteString hash) {
    /** Length of {@link #hash}. */
    public static final int HASH_BYTES = 32;

    public TokenGrant {
        if (hash.size() != HASH_BYTES) {
            throw new IllegalArgumentException("hash of " + hash.size() + " bytes");
        }
    }

    /** The hash, followed by the name of the user. */
    public byte[] encode() {
        return hash.concat(ByteString.copyFromUtf8(user)).toByteArray();
    }

    /** @throws IllegalArgumentException if the body is truncated */
    public static TokenGrant decode(ByteString body) {
        int hash = Math.min(HASH_BYTES, body.size());
        return new TokenGrant(body.substring(hash).toStringUtf8(), body.substring(0, hash));
    }
}
