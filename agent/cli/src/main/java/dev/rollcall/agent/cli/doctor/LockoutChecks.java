package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import dev.rollcall.agent.transport.tls.AuthorityIds;
import dev.rollcall.registry.model.AgentTrust;
import dev.rollcall.registry.model.JsonReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds the agents that have missed a change of an outside authority. They work on their open connections, and are locked out at
 * the next handshake. Their records say what they trust, so they may listen on localhost only.
 */
final class LockoutChecks {
    /** Agents that differ from the same members share a finding. */
    private static final int MAX_FINDINGS_OF_A_KIND = 5;

    private LockoutChecks() {}

    static List<Finding> lockouts(ClusterReport report) {
        List<JsonReader> members = report.running(false);
        List<JsonReader> all =
                Stream.concat(members.stream(), report.running(true).stream()).toList();
        Map<String, List<String>> atClientPorts = presented(report, ListedMember::clientUrls);
        Map<String, List<String>> atPeerPorts = presented(report, ListedMember::peerUrls);
        Map<String, List<String>> accepted = new LinkedHashMap<>();
        members.forEach(
                member -> accepted.put(member.text("id"), AgentTrust.of(member).clients()));

        List<Finding> findings = new ArrayList<>();
        findings.addAll(find(
                all,
                trust -> matching(atClientPorts, chain -> AuthorityIds.refuses(trust.servers(), chain)),
                "%s will be locked out at the next connection, for lack of the authority of the certificate of %s",
                "restart no voter yet; add that authority to ca.crt or --join-ca-file on %s, which needs no restart,"
                        + " or replace the certificate of %s if that is the outdated one"));
        findings.addAll(find(
                all,
                trust -> matching(accepted, trusted -> AuthorityIds.refuses(trusted, trust.chain())),
                "%s will be locked out at the next connection, for a client certificate of an authority unknown to %s",
                "restart no voter yet; replace the certificate and the key on %s, which needs no restart,"
                        + " or add their authority to ca.crt or --trusted-ca-file on %s"));
        findings.addAll(find(
                members,
                trust -> matching(atPeerPorts, chain -> AuthorityIds.refuses(trust.peers(), chain)),
                "%s will refuse the next connection between members, for lack of the authority of the peer certificate of %s",
                "restart no voter yet; add that authority to peer-ca.crt or --peer-trusted-ca-file on %s,"
                        + " or replace the peer certificate of %s if that is the outdated one"));
        return findings;
    }

    /** Returns the ids of the chain that each member presents at its first port with TLS. */
    private static Map<String, List<String>> presented(
            ClusterReport report, Function<ListedMember, List<String>> urls) {
        Map<String, List<String>> chains = new LinkedHashMap<>();
        for (ListedMember member : report.members()) {
            urls.apply(member).stream()
                    .flatMap(url -> Stream.ofNullable(report.ports().get(url)))
                    .filter(port -> !port.chain().isEmpty())
                    .findFirst()
                    .ifPresent(port -> chains.put(member.label(), AuthorityIds.ofChain(port.chain())));
        }
        return chains;
    }

    private static List<String> matching(Map<String, List<String>> idsByMember, Predicate<List<String>> test) {
        return idsByMember.entrySet().stream()
                .filter(member -> test.test(member.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * Returns findings for the agents whose handshake with some members would fail.
     *
     * @param failing returns those members
     * @param problem has the place of the agents, and then that of the members; so has {@code action}
     */
    private static List<Finding> find(
            List<JsonReader> agents, Function<AgentTrust, List<String>> failing, String problem, String action) {
        Map<List<String>, List<String>> byMembers = new LinkedHashMap<>();
        for (JsonReader agent : agents) {
            List<String> members = failing.apply(AgentTrust.of(agent)).stream()
                    .filter(member -> !member.equals(agent.text("id")))
                    .toList();
            if (!members.isEmpty()) {
                byMembers.computeIfAbsent(members, first -> new ArrayList<>()).add(agent.text("id"));
            }
        }
        return byMembers.entrySet().stream()
                .limit(MAX_FINDINGS_OF_A_KIND)
                .map(group -> {
                    String names = FleetChecks.some(group.getValue());
                    String members = FleetChecks.some(group.getKey());
                    return new Finding(problem.formatted(names, members), action.formatted(names, members));
                })
                .toList();
    }
}
