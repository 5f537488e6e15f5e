package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import dev.rollcall.registry.model.AgentTrust;
import dev.rollcall.registry.model.JsonReader;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Warns of a cluster that other hosts can use without credentials, or whose move to its own authority is unfinished. */
final class AccessChecks {
    private static final String UNFINISHED = "the move to the cluster's own authority is unfinished: ";

    private AccessChecks() {}

    /** Is left out unless there is something to warn of. */
    static Optional<CheckOutcome> access(ClusterReport report) {
        List<Finding> findings = new ArrayList<>();
        List<String> open = open(report);
        if (!open.isEmpty()) {
            findings.add(new Finding(
                    "the cluster is open: any host that reaches " + FleetChecks.some(open)
                            + " can read, change and delete all data",
                    report.hasAuthority()
                            ? "finish the move to its own authority"
                            : "keep it on a trusted network, or secure it: begin by restarting each voter with --init"
                                    + " and its --data-dir added"));
        }
        if (report.hasAuthority()) {
            nextStep(report).ifPresent(findings::add);
        }
        return findings.isEmpty() ? Optional.empty() : Optional.of(CheckOutcome.warnings("access", findings));
    }

    /** Returns one URL for each agent that has an open one. A client agent repeats that of its member. */
    private static List<String> open(ClusterReport report) {
        List<String> own = new ArrayList<>();
        Set<String> upstreams = new LinkedHashSet<>();
        report.agents().forEach((name, agent) -> {
            JsonReader self = agent.self();
            if (self != null && !self.texts("open").isEmpty()) {
                String url = self.texts("open").get(0);
                if (url.endsWith("//" + self.text("upstream"))) {
                    upstreams.add(url);
                } else {
                    own.add(url + " of " + name);
                }
            }
        });
        return own.isEmpty() ? List.copyOf(upstreams) : own;
    }

    private static Optional<Finding> nextStep(ClusterReport report) {
        // A member that has neither written a record nor responded has no datacenter.
        List<JsonReader> members = report.running(false).stream()
                .filter(member -> member.has("datacenter"))
                .toList();
        List<String> before = ids(members, trust -> !trust.enrolled());
        if (!before.isEmpty()) {
            return step(
                    have(before) + " no identity",
                    "restart " + FleetChecks.some(before) + " with --init and --data-dir added, one after the other");
        }
        List<String> insecure = ids(members, AgentTrust::insecure);
        List<String> outside = ids(members, AgentTrust::outside);
        boolean anonymous = report.agents().values().stream()
                .flatMap(agent -> Stream.ofNullable(agent.self()))
                .anyMatch(self -> self.has("authentication") && !self.flag("authentication"));
        List<String> left = Stream.of(
                        insecure.isEmpty() ? "" : have(insecure) + " --insecure",
                        outside.isEmpty() ? "" : have(outside) + " outside certificates",
                        anonymous ? "authentication is off" : "")
                .filter(part -> !part.isEmpty())
                .toList();
        if (left.isEmpty()) {
            return Optional.empty();
        }
        String state = String.join("; ", left);
        List<String> clients = ids(report.running(true), trust -> !trust.enrolled());
        if (!clients.isEmpty()) {
            return step(
                    state,
                    "restart " + FleetChecks.some(clients)
                            + " with an invitation of 'rollcall invite' in place of addresses, certificates and passwords");
        }
        List<String> voters = ids(members, trust -> trust.insecure() || trust.outside());
        if (!voters.isEmpty()) {
            String flags = Diagnosis.names(Stream.of(
                            insecure.isEmpty() ? "" : "--insecure (ROLLCALL_INSECURE)",
                            outside.isEmpty() ? "" : "the flags of those certificates")
                    .filter(part -> !part.isEmpty()));
            return step(
                    state,
                    "give other programs 'rollcall certs ca' and a token; then restart " + FleetChecks.some(voters)
                            + " without " + flags + ", with https:// in all URLs, one after the other");
        }
        return step(state, "run 'rollcall auth init' on the host of a voter");
    }

    private static Optional<Finding> step(String state, String action) {
        return Optional.of(new Finding(UNFINISHED + state, action));
    }

    private static String have(List<String> names) {
        return FleetChecks.some(names) + (names.size() == 1 ? " has" : " have");
    }

    private static List<String> ids(List<JsonReader> agents, Predicate<AgentTrust> which) {
        return agents.stream()
                .filter(agent -> which.test(AgentTrust.of(agent)))
                .map(agent -> agent.text("id"))
                .toList();
    }

    /** Is left out unless this command lacks the certificates for some members. */
    static Optional<CheckOutcome> unexamined(ClusterReport report) {
        List<String> members = report.labels(report::isUnexamined);
        return members.isEmpty()
                ? Optional.empty()
                : Optional.of(CheckOutcome.skipped(
                        "members",
                        "readiness, versions, clocks, disks and backups of " + Diagnosis.names(members.stream())
                                + " need "
                                + (report.hasAuthority() ? "'rollcall login'" : "--cacert, --cert and --key")));
    }
}
