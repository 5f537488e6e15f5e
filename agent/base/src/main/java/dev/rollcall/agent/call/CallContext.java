package dev.rollcall.agent.call;

import org.jspecify.annotations.Nullable;

/**
 * Metadata of a call.
 *
 * @param requireLeader metadata {@code hasleader: true}: fail instead of waiting if there is no leader
 * @param token metadata {@code token}; null if absent
 * @param timeoutMs time until the client's deadline; 0 if there is none
 * @param remote address of the client, for logs
 * @param commonName common name of the client's certificate if it was verified, otherwise null
 * @param forwarded whether another agent forwards the call for its client
 * @param cancellation tells when the client no longer waits
 */
public record CallContext(
        boolean requireLeader,
        @Nullable String token,
        long timeoutMs,
        String remote,
        @Nullable String commonName,
        boolean forwarded,
        Cancellation cancellation) {
    /** Metadata key of {@link #requireLeader}. */
    public static final String REQUIRE_LEADER_KEY = "hasleader";
    /**
     * Metadata key of calls that are forwarded for a client. Members ignore the certificate of the forwarding process then, as for
     * etcd's gateway.
     */
    public static final String FORWARDED_KEY = "grpcgateway-accept";
    /** Metadata key of {@link #token}. */
    public static final String TOKEN_KEY = "token";

    /** Context of calls by this process itself. */
    public static final CallContext INTERNAL = new CallContext(false, null, 0, "internal");

    /** Context of a call without a client certificate. */
    public CallContext(boolean requireLeader, @Nullable String token, long timeoutMs, String remote) {
        this(requireLeader, token, timeoutMs, remote, null);
    }

    /** Context of a call that is not forwarded. */
    public CallContext(
            boolean requireLeader, @Nullable String token, long timeoutMs, String remote, @Nullable String commonName) {
        this(requireLeader, token, timeoutMs, remote, commonName, false);
    }

    /** Context of a call that cannot be cancelled. */
    public CallContext(
            boolean requireLeader,
            @Nullable String token,
            long timeoutMs,
            String remote,
            @Nullable String commonName,
            boolean forwarded) {
        this(requireLeader, token, timeoutMs, remote, commonName, forwarded, Cancellation.NEVER);
    }

    /** Context of a call by this process itself with a deadline. */
    public static CallContext internal(boolean requireLeader, long timeoutMs) {
        return new CallContext(requireLeader, null, timeoutMs, INTERNAL.remote);
    }

    /** Whether this process itself made the call. */
    public boolean isInternal() {
        return remote.equals(INTERNAL.remote);
    }
}
