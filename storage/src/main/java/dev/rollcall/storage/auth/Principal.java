package dev.rollcall.storage.auth;

import org.jspecify.annotations.Nullable;

/**
 * The user on whose behalf a request is executed.
 *
 * @param user name of the user; empty if the client has not authenticated
 * @param revision auth revision up to which the identity is valid: a request is rejected if the auth store has changed
 *     since. {@link #ANY_REVISION} if the identity was checked for this request
 * @param via user of the agent that has verified the certificate of {@code user}; null if the member knows the user itself.
 *     Both must have a permission, because the agent could name any user
 * @param fingerprint of the enrolled key that proves the identity, or that of {@code via}; null for other credentials
 * @param address where the request comes from, for the audit; empty if that is not needed
 */
public record Principal(
        String user,
        long revision,
        @Nullable String via,
        @Nullable String fingerprint,
        String address) {
    /** Revision of an identity that no change of the auth store makes invalid. */
    public static final long ANY_REVISION = Long.MAX_VALUE;

    /** Longest name of a user, which is part of its commands in the log. */
    public static final int NAME_MAX = 10_000;

    /** A client that has not authenticated. */
    public static final Principal ANONYMOUS = new Principal("", 0);

    public Principal(String user, long revision) {
        this(user, revision, null, null, "");
    }

    /** Returns a user that this one has named. */
    public Principal naming(String other) {
        return new Principal(other, revision, user, fingerprint, address);
    }

    /** Returns the user that has proved its identity, with the address of its request. */
    public Principal provenAt(String from) {
        return new Principal(via == null ? user : via, revision, null, fingerprint, from);
    }

    /** Returns the name in the log. It is the key if there is one, so that no write takes effect after its revocation. */
    public String loggedName() {
        return fingerprint == null ? user : fingerprint;
    }

    /** A user whose identity was checked for this request. */
    public static Principal of(String user) {
        return new Principal(user, ANY_REVISION);
    }

    /** The same user, whose identity no change of the auth store makes invalid. */
    public Principal withoutRevision() {
        return isAnonymous() ? this : new Principal(user, ANY_REVISION, via, fingerprint, address);
    }

    public boolean isAnonymous() {
        return user.isEmpty();
    }
}
