package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.core.checks.CheckView;
import dev.rollcall.registry.model.CheckSummary;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.Rank;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.Status;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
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
    static final List<String> BY_SEVERITY = List.of(PASSING, WARNING, CRITICAL);

    private static final Pattern REPORTED = Pattern.compile("(ttl [0-9]+m?s|fixed status): ");
    private static final String MAINTENANCE_PREFIX = "_service_maintenance:";
    private static final String KEPT_NOTE = "The rule 'rollcall protect' keeps this instance in the lists, because too"
            + " few instances of the service pass their checks.";
    private static final String SUSPECT_NOTE = "The agent of this instance no longer renews its registration. The"
            + " instance stays listed because most instances of the service were lost at the same time.";

    private Check(ServiceEntry entry, String id, String name, String status, String notes, String output, String type) {
        this(entry.node(), entry, id, name, status, notes, output, type);
    }

    /** Returns the check that shows whether the agent of a node runs, with Consul's texts. */
    static Check ofAgent(Node node) {
        boolean alive = node.agent() == Nodes.Agent.ALIVE;
        String output = alive ? "Agent alive and reachable" : "Agent not live or unreachable";
        String status = alive ? PASSING : CRITICAL;
        return new Check(node, null, NodeState.AGENT_CHECK, "Serf Health Status", status, "", output, "");
    }

    /** Many clients ignore weights and select by the checks, so an instance without a share needs a critical one. */
    static Check ofWithheld(ServiceEntry entry) {
        if (Rank.of(entry.instance(), Split.NONE) != Rank.USABLE) {
            String why =
                    "This agent gives the instance no traffic: " + Rank.explain(entry.instance(), Split.NONE) + ".";
            return new Check(entry, "_service_probe:" + entry.id(), "Reachability", CRITICAL, why, why, "");
        }
        String notes = "The split of the service gives this instance no traffic.";
        return new Check(entry, "_service_split:" + entry.id(), "Traffic Split", CRITICAL, notes, "", "");
    }

    static Check of(Node node, NodeState.Check check) {
        String status = consulStatus(check.status());
        String type = consulType(check.type());
        return new Check(node, null, check.id(), check.name(), status, check.notes(), check.output(), type);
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
            String name = check.name().isEmpty() ? defaultName(entry.name()) : check.name();
            String failure = status == Status.DRAINING ? "" : output(check, reason);
            String output = checkStatus.equals(PASSING) ? check.output() : failure;
            checks.add(new Check(entry, check.id(), name, checkStatus, note(entry), output, consulType(check.type())));
        }
        if (status == Status.DRAINING) {
            String id = MAINTENANCE_PREFIX + entry.id();
            String notes = reason.isEmpty() ? "The service is draining." : reason;
            checks.add(new Check(entry, id, "Service Maintenance Mode", CRITICAL, notes, "", "maintenance"));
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
            checks.add(new Check(entry, id, defaultName(entry.name()), own, note(entry), reason, ""));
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

    private static String note(ServiceEntry entry) {
        if (entry.isKept()) {
            return KEPT_NOTE;
        }
        Status status = entry.instance().status();
        boolean healthy = status == Status.PASSING || status == Status.WARNING;
        return status.getsTraffic() && !healthy ? SUSPECT_NOTE : "";
    }

    /** Returns the worst status; passing without checks. */
    static String worst(List<Check> checks) {
        return checks.stream()
                .map(Check::status)
                .max(Comparator.comparing(BY_SEVERITY::indexOf))
                .orElse(PASSING);
    }

    /** Returns this check with what only its agent knows. */
    Check with(List<CheckView> views) {
        for (CheckView view : views) {
            if (view.id().equals(id)) {
                String ownNotes = view.description().notes();
                boolean docker = type.equals("script") && view.target().startsWith("docker");
                String shown = ownNotes.isEmpty() ? notes : ownNotes;
                return new Check(node, entry, id, name, status, shown, view.output(), docker ? "docker" : type);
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
                .put("ServiceTags", entry == null ? new JsonArray() : entry.tags())
                .put("Type", type)
                .put("Interval", "")
                .put("Timeout", "")
                .put("ExposedPort", 0)
                .put("Definition", entry == null ? new JsonObject() : entry.definitionOf(id))
                .put("CreateIndex", index)
                .put("ModifyIndex", index);
    }
}
