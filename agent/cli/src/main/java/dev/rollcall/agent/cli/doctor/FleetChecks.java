package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks the list of all agents. It includes the client agents, which are too many to contact and often listen on localhost. */
final class FleetChecks {
    private static final int MAX_NAMES = 5;

    private FleetChecks() {}

    static CheckOutcome fleet(ClusterReport report) {
        if (report.listed().isEmpty()) {
            return CheckOutcome.skipped("fleet", "no agent returns the list of agents");
        }
        List<JsonObject> alive = withValue(report.listed(), "state", "alive");
        List<JsonObject> vanished = withValue(report.listed(), "state", "vanished");
        List<Finding> findings = new ArrayList<>();
        // Voters have checks of their own, and an agent without services has left nothing behind.
        List<JsonObject> lost = withValue(vanished, "role", "client").stream()
                .filter(agent -> services(agent).findAny().isPresent())
                .toList();
        if (!lost.isEmpty()) {
            findings.add(new Finding(
                    ids(lost) + " vanished in the last hour with instances of "
                            + some(lost.stream()
                                    .flatMap(FleetChecks::services)
                                    .distinct()
                                    .toList()),
                    "check their machines and their network: 'rollcall agents' has the addresses; stop agents with"
                            + " SIGTERM, so that they drain first"));
        }
        alive.stream()
                .filter(agent -> agent.containsKey("conflicts"))
                .limit(MAX_NAMES)
                .forEach(agent -> findings.add(conflict(agent, alive)));
        int clients = withValue(alive, "role", "client").size();
        Map<String, List<JsonObject>> versions = alive.stream()
                .filter(agent -> agent.getValue("version") instanceof String version && !version.isEmpty())
                .collect(Collectors.groupingBy(
                        agent -> String.valueOf(agent.getValue("version")), TreeMap::new, Collectors.toList()));
        // Without client agents, the check 'versions' says the same.
        if (clients > 0 && versions.size() > 1) {
            findings.add(new Finding(
                    versions.entrySet().stream()
                            .limit(MAX_NAMES)
                            .map(each -> ids(each.getValue())
                                    + (each.getValue().size() == 1 ? " runs " : " run ")
                                    + each.getKey())
                            .collect(Collectors.joining("; ")),
                    "finish the upgrade: 'rollcall agents' lists all versions"));
        }
        return CheckOutcome.of(
                "fleet",
                alive.size() + (alive.size() == 1 ? " agent, " : " agents, ") + clients + " of them client agents"
                        + (vanished.isEmpty() ? "" : "; " + vanished.size() + " more vanished: " + ids(vanished)),
                findings);
    }

    private static Finding conflict(JsonObject agent, List<JsonObject> alive) {
        String id = String.valueOf(agent.getValue("id"));
        boolean namesake = withValue(alive, "id", id).size() > 1;
        return new Finding(
                id + " at " + agent.getValue("address") + " cannot register "
                        + some(agent.getJsonArray("conflicts").stream()
                                .map(String::valueOf)
                                .toList()) + ", because another agent" + (namesake ? " with the same name" : "")
                        + " has that id",
                "give each instance its own id" + (namesake ? ", and each agent its own --name" : ""));
    }

    private static List<JsonObject> withValue(List<JsonObject> agents, String key, String value) {
        return agents.stream()
                .filter(agent -> value.equals(agent.getValue(key)))
                .toList();
    }

    private static Stream<String> services(JsonObject agent) {
        return agent.getValue("services") instanceof JsonArray names
                ? names.stream().map(String::valueOf)
                : Stream.empty();
    }

    private static String ids(List<JsonObject> agents) {
        return some(agents.stream()
                .map(agent -> String.valueOf(agent.getValue("id")))
                .toList());
    }

    private static String some(List<String> names) {
        Stream<String> more =
                names.size() > MAX_NAMES ? Stream.of((names.size() - MAX_NAMES) + " more") : Stream.empty();
        return Diagnosis.names(Stream.concat(names.stream().limit(MAX_NAMES), more));
    }
}
