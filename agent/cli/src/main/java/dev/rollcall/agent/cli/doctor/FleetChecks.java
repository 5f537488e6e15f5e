package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import dev.rollcall.registry.model.JsonReader;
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
        List<JsonReader> alive = withValue(report.listed(), "state", "alive");
        List<JsonReader> vanished = withValue(report.listed(), "state", "vanished");
        List<Finding> findings = new ArrayList<>();
        // Voters have checks of their own, and an agent without services has left nothing behind.
        List<JsonReader> lost = withValue(vanished, "role", "client").stream()
                .filter(agent -> !agent.texts("services").isEmpty())
                .toList();
        if (!lost.isEmpty()) {
            findings.add(new Finding(
                    ids(lost) + " vanished in the last hour with instances of "
                            + some(lost.stream()
                                    .flatMap(agent -> agent.texts("services").stream())
                                    .distinct()
                                    .toList()),
                    "check their machines and their network: 'rollcall agents' has the addresses; stop agents with"
                            + " SIGTERM, so that they drain first"));
        }
        alive.stream()
                .filter(agent -> agent.has("conflicts"))
                .limit(MAX_NAMES)
                .forEach(agent -> findings.add(conflict(agent, alive)));
        int clients = withValue(alive, "role", "client").size();
        Map<String, List<JsonReader>> versions = alive.stream()
                .filter(agent -> !agent.text("version").isEmpty())
                .collect(Collectors.groupingBy(agent -> agent.text("version"), TreeMap::new, Collectors.toList()));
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

    private static Finding conflict(JsonReader agent, List<JsonReader> alive) {
        String id = agent.text("id");
        boolean namesake = withValue(alive, "id", id).size() > 1;
        return new Finding(
                id + " at " + agent.text("address") + " cannot register "
                        + some(agent.texts("conflicts")) + ", because another agent"
                        + (namesake ? " with the same name" : "")
                        + " has that id",
                "give each instance its own id" + (namesake ? ", and each agent its own --name" : ""));
    }

    private static List<JsonReader> withValue(List<JsonReader> agents, String key, String value) {
        return agents.stream().filter(agent -> value.equals(agent.text(key))).toList();
    }

    private static String ids(List<JsonReader> agents) {
        return some(agents.stream().map(agent -> agent.text("id")).toList());
    }

    private static String some(List<String> names) {
        Stream<String> more =
                names.size() > MAX_NAMES ? Stream.of((names.size() - MAX_NAMES) + " more") : Stream.empty();
        return Diagnosis.names(Stream.concat(names.stream().limit(MAX_NAMES), more));
    }
}
