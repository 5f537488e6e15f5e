package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.storage.api.EtcdError;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What one agent reports about itself.
 *
 * @param failure why it does not respond; null if it does
 * @param unready why it is not ready to serve requests; null if it is
 * @param version the {@linkplain Builds build} of Rollcall, or the version of etcd after {@link #ETCD}; empty if it is neither
 * @param metrics empty if the agent does not serve them at this port
 * @param clock null if unknown
 * @param self the response of {@code /v1/agent}; null if there is none
 */
record AgentReport(
        @Nullable Failure failure,
        @Nullable Unready unready,
        String version,
        MetricSamples metrics,
        @Nullable ClockOffset clock,
        List<CheckOutcome.Finding> refusals,
        @Nullable JsonReader self) {

    static final String ETCD = "etcd ";

    /** Among the {@link #refusals} of an agent that has refused the caller. */
    static final CheckOutcome.Finding NEEDS_USER = new CheckOutcome.Finding(
            "shows its services to users only, so they were not examined",
            "run 'rollcall login' with a new invitation, or give a valid --user or --token, or a --cert that names a user");

    /** The causes of failures that need different advice. */
    enum Cause {
        /** The TLS handshake failed, or the agent refused the client's certificate. */
        TLS,
        /** Like {@link #TLS}, at a member that the user has not named, for a command that has no certificates. */
        NO_CERTIFICATES,
        /** The port does not speak HTTP. */
        NOT_HTTP,
        /** The port uses TLS, and the endpoint does not. */
        NEEDS_HTTPS,
        OTHER
    }

    /** @param reason for the user */
    record Failure(Cause cause, String reason) {}

    /** Why an agent is not ready, and what to do. */
    record Unready(String reason, boolean starting, String action) {
        private static final Pattern RECOVERY = Pattern.compile("^\\[.]recovery (failed|in progress)");

        /** Reads the line of a failed check in etcd's format, which has a name and a text, but no code. */
        static Unready parse(String line) {
            Matcher recovery = RECOVERY.matcher(line);
            if (recovery.find()) {
                String action = "wait until it has read its data; its log shows the progress";
                return new Unready(recovery.replaceFirst("it is starting"), true, action);
            }
            String action =
                    line.contains(EtcdError.USER_EMPTY.text()) || line.contains(EtcdError.PERMISSION_DENIED.text())
                            ? "authentication is enabled: start it with --agent-user and --agent-password-file"
                            : "its log says why; check that its machine reaches the members";
            return new Unready(line.replaceFirst("^\\[.]\\w+ failed: ", ""), false, action);
        }
    }

    static AgentReport unreachable(Cause cause, String reason) {
        return new AgentReport(new Failure(cause, reason), null, "", MetricSamples.NONE, null, List.of(), null);
    }

    /** The URL of an agent, as members advertise it. */
    static String url(StoreEndpoint endpoint) {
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

    /** Null if the agent has had no xDS client. */
    @Nullable
    JsonReader xds() {
        return self != null && self.has("xds") ? self.child("xds") : null;
    }

    boolean isRollcall() {
        return !version.isEmpty() && !version.startsWith(ETCD);
    }

    /** Id of the member in hexadecimal; empty for a client agent, or if unknown. */
    String memberId() {
        var ids = metrics.byLabel("etcd_server_id", "server_id");
        return ids.keySet().stream().findFirst().orElse("");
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
