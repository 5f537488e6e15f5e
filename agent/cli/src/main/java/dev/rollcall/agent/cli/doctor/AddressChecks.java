package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks of the URLs that members publish. */
final class AddressChecks {
    private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "0:0:0:0:0:0:0:0");

    private AddressChecks() {}

    /** Addresses that other machines cannot use, wherever this command runs. */
    static CheckOutcome addresses(ClusterReport report) {
        if (report.members().isEmpty()) {
            return CheckOutcome.skipped("addresses", "no agent lists the members");
        }
        List<Finding> findings = new ArrayList<>();
        List<String> local = new ArrayList<>();
        for (ListedMember member : report.members()) {
            for (String url : member.urls()) {
                if (HostAddress.isLoopback(host(url))) {
                    local.add(url + " of " + member.label());
                }
                String problem = problem(report, url);
                if (problem != null) {
                    findings.add(new Finding(
                            member.label() + " advertises " + url + ": " + problem, adviceForAddress(member, url)));
                }
            }
        }
        String summary =
                local.isEmpty() ? "can use the URLs of all members" : "cannot use " + Diagnosis.names(local.stream());
        return CheckOutcome.of("addresses", "members only, not instances: other machines " + summary, findings);
    }

    /** Returns why other machines cannot use an address; null if they can. */
    private static @Nullable String problem(ClusterReport report, String url) {
        PortState port = report.ports().get(url);
        if (port == null) {
            return null;
        }
        if (!port.resolved()) {
            return port.failure();
        }
        String host = host(url);
        if (WILDCARDS.contains(host)) {
            return "that is no address of a machine";
        }
        return HostAddress.isLoopback(host) && usesSeveralMachines(report) ? "only its own machine can use that" : null;
    }

    /** Loopback addresses are right for a cluster on one machine. */
    private static boolean usesSeveralMachines(ClusterReport report) {
        return report.members().size() > 1
                && report.members().stream()
                        .flatMap(member -> member.peerUrls().stream())
                        .map(AddressChecks::host)
                        .anyMatch(host -> !HostAddress.isLoopback(host) && !WILDCARDS.contains(host));
    }

    private static String host(String url) {
        return StoreEndpoint.parse(url).host();
    }

    private static String adviceForAddress(ListedMember member, String url) {
        String scheme = url.substring(0, url.indexOf("://") + 3);
        return member.clientUrls().contains(url)
                ? "start it with --listen-client-urls " + scheme + "0.0.0.0:PORT and --advertise-client-urls " + scheme
                        + "ADDRESS:PORT"
                : "run 'rollcall member update " + member.label() + " --peer-urls " + scheme
                        + "ADDRESS:PORT', and restart it with that address";
    }

    static CheckOutcome ports(ClusterReport report) {
        if (report.members().isEmpty()) {
            return CheckOutcome.skipped("ports", "no agent lists the members");
        }
        List<Finding> findings = new ArrayList<>();
        for (ListedMember member : report.members()) {
            if (!member.started()) {
                findings.add(new Finding(
                        "the member " + member.id() + " at " + String.join(",", member.peerUrls())
                                + " was added and never started",
                        "start it with the flags that 'rollcall member add' printed, or run 'rollcall member remove "
                                + member.id() + "'"));
            } else {
                findings.addAll(ports(report, member));
            }
        }
        return CheckOutcome.of("ports", "the client and peer ports of all members are open", findings);
    }

    private static List<Finding> ports(ClusterReport report, ListedMember member) {
        double connected = report.connectedToLeader(member);
        Map<String, String> clients = failures(report, member.clientUrls());
        if (member.responds()) {
            clients.keySet().removeIf(report::lacksCertificates);
        }
        Map<String, String> peers = failures(report, member.peerUrls());
        if (clients.size() + peers.size() == member.urls().size() && !member.responds() && connected != 1) {
            String reasons = Diagnosis.names(Stream.concat(clients.entrySet().stream(), peers.entrySet().stream())
                    .map(url -> url.getKey() + " (" + url.getValue() + ")"));
            String replace = "; if its disk is lost, replace it with 'rollcall member remove " + member.label()
                    + "' and 'rollcall member add'";
            return List.of(new Finding(
                    member.label() + " is down: " + reasons,
                    "start its agent, or open its ports in the firewall"
                            + (report.leader().isEmpty() ? "" : replace)));
        }
        List<Finding> findings = new ArrayList<>();
        clients.forEach((url, reason) -> findings.add(new Finding(
                member.label() + " does not respond to clients at " + url + ": " + reason,
                adviceForClientUrl(report, url))));
        if (connected != 1) {
            peers.forEach((url, reason) -> findings.add(new Finding(
                    member.label() + " does not accept members at " + url + ": " + reason,
                    "open the port in the firewall, or correct the URL with 'rollcall member update " + member.label()
                            + " --peer-urls URL'")));
        }
        if (findings.isEmpty() && connected == 0) {
            String leader = report.leader().map(ListedMember::label).orElse("");
            findings.add(new Finding(
                    "the leader " + leader + " has no connection to " + member.label(),
                    "check that the machine of " + leader + " reaches " + String.join(",", member.peerUrls())
                            + ", and what 'Peers' warns of in both logs"));
        }
        for (String url : member.clientUrls()) {
            AgentReport agent = report.reports().get(StoreEndpoint.parse(url));
            String id = agent == null ? "" : agent.memberId();
            if (!id.isEmpty() && !id.equals(member.id())) {
                String other = report.name(id, "a member of another cluster");
                String problem = member.label() + " advertises " + url + ", where " + other + " responds";
                findings.add(new Finding(problem, "give each member --advertise-client-urls of its own"));
            }
        }
        return findings;
    }

    private static String adviceForClientUrl(ClusterReport report, String url) {
        PortState port = report.ports().get(url);
        if (port == null || !port.open()) {
            return "open the port in the firewall, or correct its --advertise-client-urls";
        }
        AgentReport agent = report.reports().get(StoreEndpoint.parse(url));
        AgentReport.Failure failure = agent == null ? null : agent.failure();
        return failure != null && (failure.cause() == AgentReport.Cause.TLS || report.lacksCertificates(url))
                ? "give the certificates with --cacert, --cert and --key"
                : "its process hangs or is overloaded: save a thread dump with 'jcmd PID Thread.print', then restart it";
    }

    /** Returns the URLs that do not respond, with the reasons. Unusable ones are reported by {@link #addresses}. */
    private static Map<String, String> failures(ClusterReport report, List<String> urls) {
        Map<String, String> failures = new LinkedHashMap<>();
        for (String url : urls) {
            PortState port = report.ports().get(url);
            if (port == null || problem(report, url) != null) {
                continue;
            }
            AgentReport agent = report.reports().get(StoreEndpoint.parse(url));
            String reason = !port.open() || agent == null ? port.failure() : agent.failureReason();
            if (reason != null) {
                failures.put(url, reason);
            }
        }
        return failures;
    }
}
