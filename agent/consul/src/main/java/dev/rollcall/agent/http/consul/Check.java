package dev.rollcall.agent.http.consul;

import dev.rollcall.registry.agents.Nodes;
import dev.rollcall.registry.check.CheckView;
import dev.rollcall.registry.model.CheckSummary;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.Status;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A health check as Consul clients see it.
 *
 * @param entry null for a check of the node
 * @param status {@link #PASSING}, {@link #WARNING} or {@link #CRITICAL}
 * @param type {@code http}, {@code tcp}, {@code grpc}, {@code script}, {@code ttl}, {@code maintenance} or empty
 */
record Check(
        Node node,
        @Nullable ServiceEntry entry,
        String id,
        String name,
        String status,
        String notes,
        String output,
        String type) {
    static final String PASSING = "passing";
    static final String WARNING = "warning";
    static final String CRITICAL = "critical";

    private static final Pattern REPORTED = Pattern.compile("(ttl [0-9]+m?s|fixed status): ");
    private static final String MAINTENANCE_PREFIX = "_service_maintenance:";
    private static final String SUSPECT_NOTE = "The agent of this instance no longer renews its registration. The"
            + " instance stays listed because most instances of the service were lost at the same time.";

    private Check(ServiceEntry entry, String id, String name, String status, String notes, String output, String type) {
        this(entry.node(), entry, id, name, status, notes, output, type);
    }

    /** Returns the check that shows whether the agent of a node runs, with Consul's texts. */
    static Check ofAgent(Node node) {
        boolean alive = node.agent() == Nodes.Agent.ALIVE;
        return new Check(
                node,
                null,
                NodeState.AGENT_CHECK,
                "Serf Health Status",
                alive ? PASSING : CRITICAL,
                "",
                alive ? "Agent alive and reachable" : "Agent not live or unreachable",
                "");
    }

    static Check of(Node node, NodeState.Check check) {
        return new Check(
                node,
                null,
                check.id(),
                check.name(),
                consulStatus(check.status()),
                check.notes(),
                check.output(),
                consulType(check.type()));
    }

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
                    checkStatus.equals(PASSING)
                            ? check.output()
                            : status == Status.DRAINING ? "" : output(check, reason),
                    consulType(check.type())));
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
        if (!explained && own.equals(worst(entry.node().checks()))) {
            own = PASSING;
            reason = "";
            explained = true;
        }
        if (checks.isEmpty() || !explained) {
            String id = (checks.isEmpty() ? "service:" : "status:") + entry.id();
            checks.add(new Check(entry, id, defaultName(entry.name()), own, note(status), reason, ""));
        }
        return checks;
    }

    /** A client that has reported an output reads the same text, without the target that the reason begins with. */
    private static String output(CheckSummary check, String reason) {
        Matcher reported = REPORTED.matcher(reason);
        if (!check.type().equals("ttl") || !reported.lookingAt()) {
            return reason;
        }
        String output = reason.substring(reported.end());
        return output.equals("no report yet") || output.equals("no output") ? "" : output;
    }

    static String defaultName(String service) {
        return "Service '" + service + "' check";
    }

    private static String consulType(String type) {
        return type.equals("command") ? "script" : type;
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

    /** Returns this check with what only its agent knows. */
    Check with(List<CheckView> views) {
        for (CheckView view : views) {
            if (view.id().equals(id)) {
                String ownNotes = view.description().notes();
                boolean docker = type.equals("script") && view.target().startsWith("docker");
                return new Check(
                        node,
                        entry,
                        id,
                        name,
                        status,
                        ownNotes.isEmpty() ? notes : ownNotes,
                        view.output(),
                        docker ? "docker" : type);
            }
        }
        return this;
    }

    /** Whether this check stands for the maintenance mode. */
    boolean isMaintenance() {
        return id.startsWith(MAINTENANCE_PREFIX) || id.equals(NodeState.MAINTENANCE);
    }

    JsonObject json() {
        long index = entry == null ? node.index() : entry.index();
        return new JsonObject()
                .put("Node", node.name())
                .put("CheckID", id)
                .put("Name", name)
                .put("Status", status)
                .put("Notes", notes)
                .put("Output", output)
                .put("ServiceID", entry == null ? "" : entry.id())
                .put("ServiceName", entry == null ? "" : entry.name())
                .put(
                        "ServiceTags",
                        new JsonArray(
                                entry == null ? List.of() : entry.instance().tags()))
                .put("Type", type)
                .put("Interval", "")
                .put("Timeout", "")
                .put("ExposedPort", 0)
                .put("Definition", new JsonObject())
                .put("CreateIndex", index)
                .put("ModifyIndex", index);
    }
}
