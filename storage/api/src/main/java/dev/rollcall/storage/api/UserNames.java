package dev.rollcall.storage.api;

import org.jspecify.annotations.Nullable;

/** The names that a cluster with an authority keeps for its hosts and their keys. */
public final class UserNames {
    /** Precedes the name of a host. Its agent and the programs beside it act as that user. */
    public static final String HOST = "host:";

    /** Precedes the name of a voter. Its key acts as that user, which has the role root. */
    public static final String VOTER = "voter:";

    /** Precedes the SHA-256 of a public key. Such a fingerprint stands for the user that has enrolled the key. */
    public static final String KEY = "key:";

    /** Precedes a ServiceAccount of Kubernetes, where an enrollment otherwise has the id of its invitation. */
    public static final String ACCOUNT = "account ";

    private UserNames() {}

    public static boolean isFingerprint(@Nullable String name) {
        return name != null && name.startsWith(KEY);
    }

    /** Whether only an enrollment may create a user with this name. */
    public static boolean isReserved(String name) {
        return name.startsWith(HOST) || name.startsWith(VOTER) || name.startsWith(KEY);
    }
}
