package dev.rollcall.agent.http.consul;

import dev.rollcall.registry.local.ExternalService;
import dev.rollcall.registry.model.CheckSummary;
import dev.rollcall.registry.model.Status;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;

/**
 * A health check as Consul clients see it.
 *
 * @param status {@link #PASSING}, {@link #WARNING} or {@link #CRITICAL}
 * @param type {@code http}, {@code tcp}, {@code grpc}, {@code script}, {@code ttl}, {@code maintenance} or empty
 */
record Check(ServiceEntry entry, String id, String name, String status, String notes, String output, String type) {
    static final String PASSING = "passing";
    static final String WARNING = "warning";
    static final String CRITICAL = "critical";

    private static final String MAINTENANCE_PREFIX = "_service_maintenance:";
    private static final String SUSPECT_NOTE = "The agent of this instance no longer renews its registration. The"
            + " instance stays listed because most instances of the service were lost at the same time.";

    /**
     * Returns the checks of an instance. Consul clients derive the health of an instance from its checks, so the worst
     * check has the status of the instance.
     */
    static List<Check> of(ServiceEntry entry) {
        Status status = entry.instance().status();
        String reason = entry.instance().details().reason();
        List<Check> checks = new ArrayList<>();
        for (CheckSummary check : entry.instance().details().checks()) {
            String checkStatus = consulStatus(check.status());
            checks.add(new Check(
                    entry,
                    check.id(),
                    check.name().isEmpty() ? defaultName(entry.name()) : check.name(),
                    checkStatus,
                    note(status),
                    checkStatus.equals(PASSING) || status == Status.DRAINING ? "" : output(reason),
                    check.type().equals("command") ? "script" : check.type()));
        }
        if (status == Status.DRAINING) {
            checks.add(new Check(
                    entry,
                    MAINTENANCE_PREFIX + entry.id(),
                    "Service Maintenance Mode",
                    CRITICAL,
                    reason.isEmpty() ? "The service is draining." : reason,
                    "",
                    "maintenance"));
            return checks;
        }
        String own = consulStatus(status);
        boolean explained = own.equals(PASSING) || own.equals(worst(checks));
        if (checks.isEmpty() || !explained) {
            String id = (checks.isEmpty() ? "service:" : "status:") + entry.id();
            checks.add(new Check(entry, id, defaultName(entry.name()), own, note(status), reason, ""));
        }
        return checks;
    }

    /** A client that has set the output of an external check reads the same text. */
    private static String output(String reason) {
        String prefix = ExternalService.FIXED_STATUS.publicTarget() + ": ";
        return reason.startsWith(prefix) ? reason.substring(prefix.length()) : reason;
    }

    static String defaultName(String service) {
        return "Service '" + service + "' check";
    }

    private static String consulStatus(Status status) {
        if (status == Status.WARNING) {
            return WARNING;
        }
        return status.getsTraffic() ? PASSING : CRITICAL;
    }

    private static String note(Status status) {
        boolean healthy = status == Status.PASSING || status == Status.WARNING;
        return status.getsTraffic() && !healthy ? SUSPECT_NOTE : "";
    }

    /** Returns the worst status; passing without checks. */
    static String worst(List<Check> checks) {
        String worst = PASSING;
        for (Check check : checks) {
            if (check.status().equals(CRITICAL)) {
                return CRITICAL;
            }
            worst = check.status().equals(PASSING) ? worst : check.status();
        }
        return worst;
    }

    Check withOutput(String newNotes, String newOutput) {
        return new Check(entry, id, name, status, newNotes.isEmpty() ? notes : newNotes, newOutput, type);
    }

    /** Whether this check stands for the maintenance mode. */
    boolean isMaintenance() {
        return id.startsWith(MAINTENANCE_PREFIX);
    }

    JsonObject json() {
        return new JsonObject()
                .put("Node", entry.node().name())
                .put("CheckID", id)
                .put("Name", name)
                .put("Status", status)
                .put("Notes", notes)
                .put("Output", output)
                .put("ServiceID", entry.id())
                .put("ServiceName", entry.name())
                .put("ServiceTags", new JsonArray(entry.instance().tags()))
                .put("Type", type)
                .put("Interval", "")
                .put("Timeout", "")
                .put("ExposedPort", 0)
                .put("Definition", new JsonObject())
                .put("CreateIndex", entry.index())
                .put("ModifyIndex", entry.index());
    }
}
