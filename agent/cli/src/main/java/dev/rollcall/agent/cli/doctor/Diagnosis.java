package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.transport.net.StoreEndpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Results of the checks that {@code rollcall doctor} runs on a cluster.
 *
 * @param agents the given agents, and those at the client URLs of the members
 * @param hasAuthority whether the cluster has an authority of its own
 */
public record Diagnosis(List<CheckOutcome> checks, Set<StoreEndpoint> agents, boolean hasAuthority) {
    /** The checks that need a running agent. */
    private static final List<Function<ClusterReport, CheckOutcome>> CHECKS = List.of(
            MemberChecks::leader,
            AddressChecks::ports,
            AddressChecks::addresses,
            MemberChecks::voters,
            MemberChecks::data,
            MemberChecks::alarms,
            AgentChecks::versions,
            FleetChecks::fleet,
            AgentChecks::clocks,
            AgentChecks::disks,
            MemberChecks::space,
            BackupChecks::backups,
            CertificateChecks::certificates,
            ServiceChecks::services,
            ServiceChecks::registrations);

    /**
     * Examines the cluster to which these agents belong.
     *
     * @param anonymous whether members that need certificates may stay unexamined, because the command has none
     */
    public static Diagnosis of(AgentApi api, List<StoreEndpoint> endpoints, boolean anonymous) {
        ClusterReport report = DataComparison.confirmed(() -> new Collector(api).collect(endpoints, anonymous));
        return new Diagnosis(checks(report), report.distinctAgents(), report.hasAuthority());
    }

    /**
     * Returns what the check {@code agents} says of an endpoint at which no agent responds; null if one does.
     *
     * @param etcd whether a server of etcd counts as an agent
     */
    public static @Nullable String whyNoAgent(AgentApi api, StoreEndpoint endpoint, boolean etcd) {
        AgentReport report = Collector.identify(api, endpoint);
        if (report.isRollcall() || (etcd && !report.version().isEmpty())) {
            return null;
        }
        CheckOutcome.Finding finding = AgentChecks.noAgent(endpoint.toString(), report);
        return finding.problem() + ": " + finding.action();
    }

    static List<CheckOutcome> checks(ClusterReport report) {
        CheckOutcome agents = AgentChecks.agents(report);
        boolean foreign = report.agents().values().stream().noneMatch(AgentReport::isRollcall);
        if (report.agents().isEmpty() || (report.members().isEmpty() && foreign)) {
            return List.of(agents);
        }
        List<CheckOutcome> all = new ArrayList<>(List.of(agents));
        CHECKS.forEach(check -> all.add(check.apply(report)));
        ServiceChecks.flapping(report).ifPresent(all::add);
        MemberChecks.elections(report).ifPresent(all::add);
        MemberChecks.stalls(report).ifPresent(all::add);
        AgentChecks.admission(report).ifPresent(all::add);
        SiteChecks.links(report).ifPresent(all::add);
        SiteChecks.sites(report).ifPresent(all::add);
        RuleChecks.rules(report).ifPresent(all::add);
        XdsChecks.xds(report).ifPresent(all::add);
        AccessChecks.access(report).ifPresent(all::add);
        AccessChecks.unexamined(report).ifPresent(all::add);
        return all;
    }

    /** Joins names, as in {@code n1, n2 and n3}. */
    static String names(Stream<String> names) {
        return String.join(", ", names.toList()).replaceFirst(", (?=[^,]*$)", " and ");
    }
}
