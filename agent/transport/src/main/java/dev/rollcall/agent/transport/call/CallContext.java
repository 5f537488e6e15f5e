package dev.rollcall.agent.transport.call;

import org.jspecify.annotations.Nullable;

/**
 * Metadata of a call.
 *
 * @param requireLeader metadata {@code hasleader: true}: fail instead of waiting if there is no leader
 * @param timeoutMs time until the client's deadline; 0 if there is none
 * @param cancellation tells when the client no longer waits
 * @param maxResponseBytes a larger response from another process is refused before it takes memory
 * @param receiver takes a large response in parts; null if the caller needs it whole
 */
public record CallContext(
        Caller caller,
        boolean requireLeader,
        long timeoutMs,
        Cancellation cancellation,
        int maxResponseBytes,
        @Nullable PartsReceiver receiver) {
    /** Metadata key of {@link #requireLeader}. */
    public static final String REQUIRE_LEADER_KEY = "hasleader";
    /**
     * Metadata key of calls that are forwarded for a client. Members ignore the certificate of the forwarding process then, as for
     * etcd's gateway.
     */
    public static final String FORWARDED_KEY = "grpcgateway-accept";
    /** Metadata key by which an agent with an enrolled key names the user of a call. Both need each permission. */
    public static final String USER_KEY = "rollcall-user";

    /** The {@code user-agent} of commands, which get the member list as it is. See {@link Backend#reachedAt}. */
    public static final String USER_AGENT = "rollcall";

    /** Metadata key of {@link #token}. */
    public static final String TOKEN_KEY = "token";

    /** Context of calls by this process itself. */
    public static final CallContext INTERNAL = internal(false, 0);

    /** Context of a call whose response is one array. */
    public CallContext(
            Caller caller, boolean requireLeader, long timeoutMs, Cancellation cancellation, int maxResponseBytes) {
        this(caller, requireLeader, timeoutMs, cancellation, maxResponseBytes, null);
    }

    /** Context of a call whose response only the limits of the client restrict. */
    public CallContext(Caller caller, boolean requireLeader, long timeoutMs, Cancellation cancellation) {
        this(caller, requireLeader, timeoutMs, cancellation, Integer.MAX_VALUE);
    }

    /** Context of a call that cannot be cancelled. */
    public CallContext(Caller caller, boolean requireLeader, long timeoutMs) {
        this(caller, requireLeader, timeoutMs, Cancellation.NEVER);
    }

    /** Context of a call by this process itself with a deadline. */
    public static CallContext internal(boolean requireLeader, long timeoutMs) {
        return new CallContext(Caller.AGENT, requireLeader, timeoutMs);
    }

    /** Returns this context for another caller. */
    public CallContext withCaller(Caller other) {
        return new CallContext(other, requireLeader, timeoutMs, cancellation, maxResponseBytes, receiver);
    }

    /** Returns this context with a {@link #receiver}. */
    public CallContext withReceiver(PartsReceiver parts) {
        return new CallContext(caller, requireLeader, timeoutMs, cancellation, maxResponseBytes, parts);
    }

    /** Returns this context with a {@link #cancellation}. */
    public CallContext withCancellation(Cancellation end) {
        return new CallContext(caller, requireLeader, timeoutMs, end, maxResponseBytes, receiver);
    }

    /** Returns this context with another {@link #maxResponseBytes}. */
    public CallContext withMaxResponseBytes(int bytes) {
        return new CallContext(caller, requireLeader, timeoutMs, cancellation, bytes, receiver);
    }

    /** Whether this process itself made the call. */
    public boolean isInternal() {
        return caller.kind() == Caller.Kind.AGENT;
    }

    /** Whether another agent forwards the call for its client. */
    public boolean forwarded() {
        return caller.kind() == Caller.Kind.FORWARDED;
    }

    /** See {@link Caller#token}. */
    public @Nullable String token() {
        return caller.token();
    }

    /** See {@link Caller#address}. */
    public String remote() {
        return caller.address();
    }

    /** See {@link Caller#commonName}. */
    public @Nullable String commonName() {
        return caller.commonName();
    }
}
