package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.client.Endpoint;
import org.jspecify.annotations.Nullable;

/**
 * What one agent reports about itself.
 *
 * @param failure why it does not respond; null if it does
 * @param unready why it is not ready to serve requests; null if it is
 * @param version the {@linkplain Builds build} of Rollcall, or the version of etcd after {@link #ETCD}; empty if it is neither
 * @param metrics empty if the agent does not serve them at this port
 * @param clock null if unknown
 */
record AgentReport(
        @Nullable Failure failure,
        @Nullable String unready,
        String version,
        MetricSamples metrics,
        @Nullable ClockOffset clock) {
    static final String ETCD = "etcd ";

    /** The causes of failures that need different advice. */
    enum Cause {
        /** The TLS handshake failed, or the agent refused the client's certificate. */
        TLS,
        /** The port does not speak HTTP. */
        NOT_HTTP,
        OTHER
    }

    /** @param reason for the user */
    record Failure(Cause cause, String reason) {}

    static AgentReport unreachable(Cause cause, String reason) {
        return new AgentReport(new Failure(cause, reason), null, "", MetricSamples.NONE, null);
    }

    /** The URL of an agent, as members advertise it. */
    static String url(Endpoint endpoint) {
        return (endpoint.tls() ? "https://" : "http://") + endpoint.authority();
    }

    boolean responds() {
        return failure == null;
    }

    /** Why the agent does not respond, for the user; null if it does. */
    @Nullable
    String failureReason() {
        return failure == null ? null : failure.reason();
    }

    boolean isRollcall() {
        return !version.isEmpty() && !version.startsWith(ETCD);
    }

    /** Id of the member in hexadecimal; empty for a client agent, or if unknown. */
    String memberId() {
        return metrics.byLabel("etcd_server_id", "server_id").keySet().stream()
                .findFirst()
                .orElse("");
    }

    /**
     * Difference between the clock of an agent and that of this machine. It is not known exactly, because the header {@code
     * Date} has only seconds, and because of the duration of the request.
     */
    record ClockOffset(long minMs, long maxMs) {
        private static final long RESOLUTION_MS = 999;

        static ClockOffset of(long dateMs, long requestedMs, long respondedMs) {
            return new ClockOffset(dateMs - respondedMs, dateMs + RESOLUTION_MS - requestedMs);
        }

        /** Minimum time by which this clock is ahead of another one; 0 or negative if it may not be. */
        long aheadOfMs(ClockOffset other) {
            return minMs - other.maxMs;
        }
    }
}
