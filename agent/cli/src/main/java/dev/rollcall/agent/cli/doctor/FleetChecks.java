package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.SiteDirectory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks the list of all agents. It includes the client agents, which are too many to contact and often listen on localhost. */
public final class FleetChecks {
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
            Stream<String> services = lost.stream().flatMap(agent -> agent.texts("services").stream());
            findings.add(new Finding(
                    ids(lost) + " vanished in the last hour with instances of "
                            + some(services.distinct().toList()),
                    "check their machines and their network: 'rollcall agents' has the addresses; stop agents with"
                            + " SIGTERM, so that they drain first"));
        }
        alive.stream()
                .filter(agent -> agent.has("seenAs"))
                .limit(MAX_NAMES)
                .forEach(agent -> findings.add(behindNat(agent)));
        alive.stream()
                .filter(agent -> agent.has("conflicts") && !agent.has("seenAs"))
                .limit(MAX_NAMES)
                .forEach(agent -> findings.add(conflict(agent, alive)));
        datacenters(alive).ifPresent(findings::add);
        int clients = withValue(alive, "role", "client").size();
        Map<String, List<JsonReader>> versions = alive.stream()
                .filter(agent -> !agent.text("version").isEmpty())
                .collect(Collectors.groupingBy(agent -> agent.text("version"), TreeMap::new, Collectors.toList()));
        // Without client agents, the check 'versions' says the same.
        if (clients > 0 && versions.size() > 1) {
            List<String> each = new ArrayList<>();
            versions.forEach((version, all) -> each.add(ids(all) + (all.size() == 1 ? " runs " : " run ") + version));
            String problem = each.stream().limit(MAX_NAMES).collect(Collectors.joining("; "));
            findings.add(new Finding(problem, "finish the upgrade: 'rollcall agents' lists all versions"));
        }
        String count = alive.size() + (alive.size() == 1 ? " agent, " : " agents, ");
        String gone = vanished.isEmpty() ? "" : "; " + vanished.size() + " more vanished: " + ids(vanished);
        return CheckOutcome.of("fleet", count + clients + " of them client agents" + gone, findings);
    }

    /** Compares with the name of the cluster, or else with its voters. On etcd, the agents have only each other. */
    private static Optional<Finding> datacenters(List<JsonReader> alive) {
        String named = alive.isEmpty() ? "" : alive.get(0).text("site");
        List<JsonReader> known = withValue(alive, "role", "voter").stream()
                .filter(voter -> voter.has("datacenter"))
                .toList();
        List<String> names = (known.isEmpty() ? outside("", alive) : known)
                .stream()
                        .map(agent -> agent.text("datacenter"))
                        .map(given -> given.isEmpty() ? SiteDirectory.DEFAULT_NAME : given)
                        .toList();
        String site = named.isEmpty() ? SiteDirectory.prevailing(names) : named;
        String others = known.isEmpty() ? ids(withValue(alive, "datacenter", site)) : "the voters";
        String problem = named.isEmpty()
                ? "the datacenter of " + others + " is " + site + ", and its traffic also reaches "
                : "this site is " + site + ", which shuts out ";
        List<JsonReader> strangers = outside(site, alive);
        Finding finding = new Finding(problem + withDatacenters(strangers), "correct their --join or --datacenter");
        return strangers.isEmpty() ? Optional.empty() : Optional.of(finding);
    }

    /** Returns the running agents that were given another datacenter. */
    public static List<JsonReader> outside(String site, AgentApi api, List<StoreEndpoint> endpoints) {
        Collector collector = new Collector(api);
        List<ListedMember> members =
                endpoints.stream().flatMap(at -> collector.members(at).stream()).toList();
        return outside(site, withValue(collector.listed(endpoints, members), "state", "alive"));
    }

    private static List<JsonReader> outside(String site, List<JsonReader> agents) {
        return agents.stream()
                .filter(agent -> !List.of("", site).contains(agent.text("datacenter")))
                .toList();
    }

    public static String withDatacenters(List<JsonReader> agents) {
        return some(agents.stream()
                .map(agent -> agent.text("id") + " (--datacenter " + agent.text("datacenter") + ")")
                .toList());
    }

    private static Finding behindNat(JsonReader agent) {
        return new Finding(
                agent.text("id") + " registers its instances at " + agent.text("address")
                        + ", but the members see it at " + agent.text("seenAs")
                        + ": other hosts cannot reach an address behind NAT, as in Docker's default bridge",
                "publish the port of the service, and start its agent with --service-address " + agent.text("seenAs"));
    }

    private static Finding conflict(JsonReader agent, List<JsonReader> alive) {
        String id = agent.text("id");
        boolean namesake = withValue(alive, "id", id).size() > 1;
        String advice = "give each instance its own id" + (namesake ? ", and each agent its own --name" : "");
        if (withValue(alive, "address", agent.text("address")).size() > 1) {
            advice =
                    "another agent has the same address. If they are containers on two hosts, publish their ports and set"
                            + " --service-address to the address of each host. On one host, " + advice;
        }
        return new Finding(
                id + " at " + agent.text("address") + " cannot register " + some(agent.texts("conflicts"))
                        + ", because another agent" + (namesake ? " with the same name" : "") + " has that id",
                advice);
    }

    private static List<JsonReader> withValue(List<JsonReader> agents, String key, String value) {
        return agents.stream().filter(agent -> value.equals(agent.text(key))).toList();
    }

    private static String ids(List<JsonReader> agents) {
        return some(agents.stream().map(agent -> agent.text("id")).toList());
    }

    static String some(List<String> names) {
        Stream<String> more =
                names.size() > MAX_NAMES ? Stream.of((names.size() - MAX_NAMES) + " more") : Stream.empty();
        return Diagnosis.names(Stream.concat(names.stream().limit(MAX_NAMES), more));
    }
}
