package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.model.AgentTrust;
import dev.rollcall.registry.model.JsonReader;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Everything that the checks need.
 *
 * @param given the endpoints that the user named
 * @param reports reports of these agents and of those at the client URLs of the members
 * @param lists the members that each given agent lists
 * @param members the most informative of these lists; empty if no agent has one
 * @param ports the ports of the members and of the given agents, by URL
 * @param services the services with their numbers of instances; empty if there are none, or no agent returned them
 * @param events changes of instances in the last hour, newest first
 * @param listed all agents of the cluster, as in {@code /v1/agents}; empty if no agent returned them
 * @param sites the response of {@code /v1/sites}; empty if no agent returned it
 */
record ClusterReport(
        Instant time,
        List<StoreEndpoint> given,
        Map<StoreEndpoint, AgentReport> reports,
        Map<StoreEndpoint, List<ListedMember>> lists,
        List<ListedMember> members,
        Map<String, PortState> ports,
        List<JsonReader> services,
        List<JsonReader> events,
        List<JsonReader> listed,
        JsonReader sites) {

    /** The agents that respond, by the name for the user: that of the member, or the address of a client agent. */
    Map<String, AgentReport> agents() {
        Map<String, AgentReport> agents = new LinkedHashMap<>();
        reports.forEach((endpoint, report) -> {
            if (report.responds()) {
                agents.putIfAbsent(name(report.memberId(), endpoint.toString()), report);
            }
        });
        return agents;
    }

    /** All agents, each once: a member can also be given at an address that it does not advertise. */
    Set<StoreEndpoint> distinctAgents() {
        Set<String> members = new HashSet<>();
        Set<StoreEndpoint> agents = new LinkedHashSet<>();
        reports.forEach((endpoint, report) -> {
            if (report.memberId().isEmpty() || members.add(report.memberId())) {
                agents.add(endpoint);
            }
        });
        return agents;
    }

    /** Returns the name of a member for the user, or the other text if no member has this ID. */
    String name(String memberId, String unknown) {
        List<String> found = labels(member -> member.id().equals(memberId));
        return found.isEmpty() ? unknown : found.get(0);
    }

    List<String> labels(Predicate<ListedMember> which) {
        return members.stream().filter(which).map(ListedMember::label).toList();
    }

    /** The report of a member; null if it does not respond to this machine. */
    @Nullable
    AgentReport report(ListedMember member) {
        return agents().get(member.label());
    }

    /**
     * Whether a member responds neither to this machine nor to the agent that lists it. If only its client ports are out of
     * reach, the connection of the leader shows that it runs; a member that hangs keeps its ports open.
     */
    boolean isDown(ListedMember member) {
        boolean open = member.clientUrls().stream().map(ports::get).anyMatch(port -> port != null && port.open());
        return !member.responds()
                && report(member) == null
                && (open || member.leader() || connectedToLeader(member) != 1);
    }

    /** Whether a member responds to the agent that lists it, and this command only lacks the certificates to ask it too. */
    boolean isUnexamined(ListedMember member) {
        return member.responds()
                && report(member) == null
                && member.clientUrls().stream().anyMatch(this::lacksCertificates);
    }

    boolean lacksCertificates(String url) {
        AgentReport agent = reports.get(StoreEndpoint.parse(url));
        AgentReport.Failure failure = agent == null ? null : agent.failure();
        return failure != null && failure.cause() == AgentReport.Cause.NO_CERTIFICATES;
    }

    /** Returns the listed agents that are alive: the client agents, or the members. */
    List<JsonReader> running(boolean clients) {
        return listed.stream()
                .filter(agent -> agent.text("state").equals("alive"))
                .filter(agent -> agent.text("role").equals("client") == clients)
                .toList();
    }

    /** Whether the cluster has an authority of its own, or a voter has been started to create it. */
    boolean hasAuthority() {
        return listed.stream()
                .filter(agent -> agent.text("state").equals("alive"))
                .anyMatch(agent -> AgentTrust.of(agent).enrolled());
    }

    /** Returns 1 if the leader is connected to a member, 0 if it is not, and NaN if that is unknown. */
    double connectedToLeader(ListedMember member) {
        AgentReport leader = leader().map(this::report).orElse(null);
        if (leader == null || member.leader()) {
            return member.leader() ? 1 : Double.NaN;
        }
        return leader.metrics().byLabel("etcd_network_active_peers", "Remote").getOrDefault(member.id(), Double.NaN);
    }

    Optional<ListedMember> leader() {
        return members.stream().filter(ListedMember::leader).findFirst();
    }
}
