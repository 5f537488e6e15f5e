package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Checks whether the xDS clients of the examined agents accept what they get. */
final class XdsChecks {
    private static final Duration RECENT = Duration.ofHours(1);
    private static final String ACTION =
            "the client keeps its last configuration: its log says more; docs/xds.md lists the clients that are tested";

    private XdsChecks() {}

    /** Returns nothing if no agent has had an xDS client. */
    static Optional<CheckOutcome> xds(ClusterReport report) {
        List<Finding> findings = new ArrayList<>();
        long streams = -1;
        for (Map.Entry<String, AgentReport> agent : report.agents().entrySet()) {
            JsonObject xds = agent.getValue().xds();
            if (xds == null) {
                continue;
            }
            streams = Math.max(0, streams) + xds.getLong("streams", 0L);
            long rejections = xds.getLong("rejections", 0L);
            JsonObject last = xds.getJsonObject("lastRejection");
            String problem = "xDS clients of " + agent.getKey() + " have rejected " + rejections
                    + (rejections == 1 ? " response" : " responses") + " (NACK)";
            if (last == null && rejections > 0) {
                findings.add(new Finding(
                        problem, "its log has the details, which only a user that may read all services gets here"));
            } else if (last != null
                    && Instant.parse(last.getString("time"))
                            .isAfter(report.time().minus(RECENT))) {
                findings.add(new Finding(
                        problem + "; at " + last.getString("time") + ", " + last.getString("client") + " a "
                                + last.getString("type") + ": " + last.getString("message"),
                        ACTION));
            }
        }
        return streams < 0
                ? Optional.empty()
                : Optional.of(CheckOutcome.of(
                        "xds",
                        streams + (streams == 1 ? " stream" : " streams") + ", no rejection in the last hour",
                        findings));
    }
}
