package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.registry.model.JsonReader;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Checks of the registered services. */
final class ServiceChecks {
    private static final Set<String> REMOVALS = Set.of("expired", "deregistered");
    /** A service that was restarted once or twice in an hour is no problem. */
    private static final int MAX_REMOVALS = 2;

    /** Those of a check can be secrets, and the output is part of a support bundle. */
    private static final Pattern URL_PARAMETERS = Pattern.compile("(://[^\\s?]*\\?)\\S*[^\\s:]");

    private static final double CAPACITY_WARNING = 0.8;

    private ServiceChecks() {}

    static CheckOutcome services(ClusterReport report) {
        if (report.services().isEmpty()
                && report.agents().values().stream()
                        .anyMatch(agent -> agent.refusals().contains(AgentReport.NEEDS_USER))) {
            return CheckOutcome.skipped("services", "the agents show them to users only");
        }
        List<Finding> findings = new ArrayList<>();
        if (report.agents().values().stream()
                .anyMatch(agent -> agent.metrics().value("rollcall_imports_abandoned") > 0)) {
            findings.add(new Finding(
                    "the sync of a Kubernetes cluster is gone, so its instances and EndpointSlices may be outdated",
                    "start it; 'rollcall instances' shows when its instances leave"));
        }
        for (JsonReader service : report.services()) {
            String name = RegisteredNames.ofSummary(service);
            long total = service.longNumber("instances");
            if (service.has("rulesProblem")) {
                String problem = "the rules of " + name + " are ignored: " + service.text("rulesProblem");
                findings.add(new Finding(problem, "set its split again, or run 'rollcall split " + name + " --undo'"));
            }
            if (service.has("suspects")) {
                findings.add(new Finding(
                        name + " lost most of its instances at once: "
                                + service.source().getValue("suspects")
                                + " stay in the lists as suspect, for up to 10 minutes",
                        "check the network and the machines of their agents; if they are really gone: 'rollcall services"
                                + " confirm " + name + "'"));
            } else if (lacksEndpoints(service) && count(service, "draining") > 0) {
                String drained = total == 1
                        ? "its only instance is drained"
                        : count(service, "draining") + " of its " + total + " instances are drained";
                findings.add(new Finding(
                        name + " has no endpoint: " + drained + example(service, "; "),
                        "run 'rollcall drain --undo' on their hosts, or 'rollcall drain " + name
                                + "/ID --undo'; 'rollcall instances " + name + "' has the IDs and reasons"));
            } else if (lacksEndpoints(service)) {
                String unhealthy = total == 1
                        ? "its only instance is not healthy"
                        : "none of its " + total + " instances is healthy";
                findings.add(new Finding(
                        name + " has no endpoint: " + unhealthy + example(service, "; "),
                        "see the failed checks with 'rollcall instances " + name
                                + "', and their output with 'rollcall checks " + name + " ID'"
                                + protectAdvice(service)));
            }
            if (service.has("kept")) {
                findings.add(new Finding(
                        name + " sends traffic to " + service.number("kept")
                                + " of its critical instances, because fewer than " + service.number("protectBelow")
                                + " % pass their checks" + example(service, "; "),
                        "repair what the checks report: see 'rollcall instances " + name
                                + "'; if these instances must get" + " no traffic: 'rollcall protect " + name
                                + " --undo'"));
            }
        }
        report.agents().forEach((name, agent) -> {
            double omitted = agent.metrics().value("rollcall_table_omitted_instances");
            if (omitted > 0) {
                String action =
                        "give it more memory (-Xmx), or deregister instances or shorten their tags and metadata";
                findings.add(new Finding(name + " leaves " + (long) omitted + " instances out of its lists", action));
            }
            if (agent.metrics().value("rollcall_reload_failed") > 0) {
                findings.add(new Finding(
                        name + " could not reload its services files, and may not start with them",
                        "run 'rollcall reload' there, which names file and line, and correct the file"));
            }
            double capacity = agent.metrics().value("rollcall_registry_capacity_instances");
            double instances = agent.metrics().value("rollcall_registry_instances");
            if (capacity > 0 && instances >= CAPACITY_WARNING * capacity) {
                findings.add(new Finding(
                        "the memory of " + name + " holds " + (long) capacity + " instances, and " + (long) instances
                                + " are registered: " + (instances < capacity ? "beyond that it refuses" : "it refuses")
                                + " new ones",
                        "give the voters more memory, or deregister instances or shorten their tags and metadata"));
            }
        });
        int services = report.services().size();
        String summary = services + (services == 1 ? " service" : " services") + starting(report) + failures(report);
        return CheckOutcome.of("services", summary, findings);
    }

    /** Names the rule that would have kept an emptied service in the lists; empty if it would not help. */
    private static String protectAdvice(JsonReader service) {
        return service.has("portOpen") && !service.has("protectBelow")
                ? "; if the instances still serve, as their open ports suggest, 'rollcall protect "
                        + RegisteredNames.ofSummary(service) + " --below 50%' keeps them in the lists"
                : "";
    }

    /** An instance whose check has a wrong address or path is also starting at first. */
    private static String starting(ClusterReport report) {
        long instances = report.services().stream()
                .mapToLong(service -> count(service, "starting"))
                .sum();
        if (instances == 0) {
            return "";
        }
        return "; " + instances + (instances == 1 ? " instance is" : " instances are") + " still starting";
    }

    /** Failing instances need no action while their services have endpoints. */
    private static String failures(ClusterReport report) {
        List<JsonReader> services = report.services().stream()
                .filter(service -> failing(service) > 0)
                .toList();
        long instances = services.stream().mapToLong(ServiceChecks::failing).sum();
        if (instances == 0) {
            return "";
        }
        return instances == 1
                ? "; 1 instance fails" + example(services.get(0), ": ")
                : "; " + instances + " instances fail" + example(services.get(0), ", such as ");
    }

    /** Names an unhealthy instance of a service and its reason, after a separator; empty if none is known. */
    private static String example(JsonReader service, String separator) {
        List<JsonReader> unhealthy = service.children(Collector.UNHEALTHY);
        if (unhealthy.isEmpty()) {
            return "";
        }
        JsonReader instance = unhealthy.get(0);
        String reason = StatusReason.of(instance.children("checks"), instance.text("reason"));
        String shown = URL_PARAMETERS.matcher(reason).replaceAll("$1(hidden)");
        return separator + RegisteredNames.instance(instance) + " of " + RegisteredNames.ofSummary(service) + ", "
                + (reason.isEmpty() ? instance.text("status") : shown);
    }

    static boolean lacksEndpoints(JsonReader service) {
        return service.longNumber("endpoints") == 0 && service.longNumber("instances") > 0;
    }

    static long failing(JsonReader service) {
        return count(service, "critical");
    }

    private static long count(JsonReader service, String status) {
        return service.child("statuses").longNumber(status);
    }

    /** Services whose instances register and vanish repeatedly, or whose checks flap. */
    static CheckOutcome registrations(ClusterReport report) {
        Map<String, Map<String, List<JsonReader>>> removals = new TreeMap<>();
        for (JsonReader event : report.events()) {
            if (REMOVALS.contains(event.text("event"))) {
                removals.computeIfAbsent(RegisteredNames.service(event), service -> new TreeMap<>())
                        .computeIfAbsent(event.text("instance"), instance -> new ArrayList<>())
                        .add(event);
            }
        }
        List<Finding> findings = new ArrayList<>();
        report.agents()
                .forEach((name, agent) -> agent.refusals()
                        .forEach(refusal ->
                                findings.add(new Finding(name + " " + refusal.problem(), refusal.action()))));
        removals.forEach((service, instances) -> {
            List<List<JsonReader>> repeated = instances.values().stream()
                    .filter(events -> events.size() > MAX_REMOVALS)
                    .sorted(Comparator.comparing(List<JsonReader>::size).reversed())
                    .toList();
            if (!repeated.isEmpty()) {
                findings.add(repeatedRemovals(service, repeated.get(0), repeated.size() - 1));
            }
        });
        return CheckOutcome.of("registrations", "no instance registers again and again", findings);
    }

    /** Is left out unless the checks of an instance keep changing its status. */
    static Optional<CheckOutcome> flapping(ClusterReport report) {
        List<Finding> findings = new ArrayList<>();
        Flapping.find(report.events(), report.time()).stream()
                .collect(Collectors.groupingBy(
                        one -> RegisteredNames.service(one.last()), TreeMap::new, Collectors.toList()))
                .forEach((service, all) -> findings.add(flapping(service, all.get(0), all.size() - 1)));
        return findings.isEmpty() ? Optional.empty() : Optional.of(CheckOutcome.of("flapping", "", findings));
    }

    /** @param others number of other instances of the service that flap */
    private static Finding flapping(String service, Flapping worst, int others) {
        String instance = worst.last().text("instance");
        return new Finding(
                instance + " of " + service + " is flapping: " + worst.describe()
                        + (others == 0
                                ? ""
                                : "; " + others + " more of " + service + (others == 1 ? " flaps" : " flap")),
                "see 'rollcall history " + service + " --instance " + instance
                        + "'; each change reaches all clients, so"
                        + " repair the instance, or give its check a longer timeout or a higher rise and fall");
    }

    /**
     * @param events removals of the instance that was removed most often, newest first
     * @param others number of other instances of the service that were removed repeatedly
     */
    private static Finding repeatedRemovals(String service, List<JsonReader> events, int others) {
        JsonReader last = events.get(0);
        String instance = last.text("instance");
        String advice = "expired".equals(last.text("event"))
                ? "its leases expire: check why its agent " + last.text("agent")
                        + " is killed or disconnected, or give it a longer --ttl"
                : "check what restarts it";
        return new Finding(
                instance + " was registered and removed " + events.size() + " times in the last hour"
                        + (others == 0 ? "" : ", and " + others + " more of " + service + " repeatedly"),
                "see 'rollcall history " + service + " --instance " + instance + "'; " + advice);
    }
}
