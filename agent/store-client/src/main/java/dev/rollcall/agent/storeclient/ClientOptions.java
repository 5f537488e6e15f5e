package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Cancellation;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import io.vertx.core.http.HttpClientOptions;
import org.jspecify.annotations.Nullable;

/**
 * Timeouts, limits and certificates of a client.
 *
 * @param connectTimeoutMs timeout of a connection attempt; a stall of the own event loop does not count
 * @param callTimeoutMs timeout of a unary call without a deadline
 * @param maxMessageBytes maximum size of a response after decompression
 * @param maxCalls maximum number of open calls and streams per endpoint; more are refused
 * @param probeAfterMs time without a response after which an endpoint with pending calls is probed. It doubles while only
 *     probes get responses
 * @param idleProbeAfterMs the same for an endpoint that has only idle streams
 * @param probeTimeoutMs timeout of a probe
 * @param tls certificates for endpoints with TLS; null to trust the authorities of the system
 * @param forwarding whether other clients use this one, so that its certificate must not give them the permissions of a user
 */
public record ClientOptions(
        int connectTimeoutMs,
        long callTimeoutMs,
        int maxMessageBytes,
        int maxCalls,
        long probeAfterMs,
        long idleProbeAfterMs,
        long probeTimeoutMs,
        @Nullable TlsCredentials tls,
        boolean forwarding) {

    /**
     * The call timeout is etcd's request timeout. A hung endpoint is disconnected after 5 s if a call is pending, else after
     * 7.5 s; {@link Upstream} retries idempotent calls at another endpoint earlier. Renewals of a lease with a TTL of 10 s
     * replace the idle probes.
     */
    public static final ClientOptions DEFAULT =
            new ClientOptions(2_000, 7_000, 32 * 1024 * 1024, 10_000, 500, 3_500, 4_000);

    /** A year, with which no deadline in nanoseconds overflows. */
    private static final long ENDLESS_MS = 365L * 24 * 3_600_000;

    public ClientOptions {
        if (connectTimeoutMs < 1
                || callTimeoutMs < 1
                || maxMessageBytes < 1
                || maxCalls < 1
                || probeAfterMs < 1
                || idleProbeAfterMs < 1
                || probeTimeoutMs < 1) {
            throw new IllegalArgumentException("client timeouts and limits must be positive");
        }
    }

    /** Options that trust the authorities of the system. */
    public ClientOptions(
            int connectTimeoutMs,
            long callTimeoutMs,
            int maxMessageBytes,
            int maxCalls,
            long probeAfterMs,
            long idleProbeAfterMs,
            long probeTimeoutMs) {
        this(
                connectTimeoutMs,
                callTimeoutMs,
                maxMessageBytes,
                maxCalls,
                probeAfterMs,
                idleProbeAfterMs,
                probeTimeoutMs,
                null,
                false);
    }

    /** The same options with other certificates. */
    public ClientOptions withTls(@Nullable TlsCredentials credentials) {
        return with(credentials, forwarding);
    }

    /** The same options for a process that forwards calls of other clients. */
    public ClientOptions forForwarding() {
        return with(tls, true);
    }

    private ClientOptions with(@Nullable TlsCredentials credentials, boolean forOthers) {
        return new ClientOptions(
                connectTimeoutMs,
                callTimeoutMs,
                maxMessageBytes,
                maxCalls,
                probeAfterMs,
                idleProbeAfterMs,
                probeTimeoutMs,
                credentials,
                forOthers);
    }

    /** Whether the key of this client is enrolled, so that it can vouch for the users of its calls. */
    boolean namesUsers() {
        return forwarding && tls != null && tls.isOfCluster();
    }

    /** The time limit of a unary call. Maintenance without a deadline has none, if the call learns when its caller has gone. */
    long timeoutMs(EtcdMethod method, CallContext call) {
        if (call.timeoutMs() > 0) {
            return call.timeoutMs();
        }
        return method.isMaintenance() && !call.cancellation().equals(Cancellation.NEVER) ? ENDLESS_MS : callTimeoutMs;
    }

    /** Makes an HTTP client use TLS if the URL of its endpoint is https. */
    void encrypt(StoreEndpoint endpoint, HttpClientOptions http) {
        if (endpoint.tls()) {
            http.setSsl(true);
            if (tls != null) {
                tls.applyTo(http);
            }
        }
    }
}
