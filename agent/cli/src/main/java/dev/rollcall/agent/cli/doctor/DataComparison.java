package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Compares the data of members. */
final class DataComparison {
    /** Says how to find the member with the wrong data. */
    static final String ADVICE =
            "compare the members with 'etcdctl endpoint hashkv --cluster', and replace the one that differs";

    private static final String APPLIED = "etcd_server_proposals_applied_total";
    private static final String REVISION = "etcd_debugging_mvcc_current_revision";
    private static final String KEYS = "etcd_debugging_mvcc_keys_total";

    private record Replica(ListedMember member, AgentReport agent) {
        boolean reports(String metric) {
            return !Double.isNaN(agent.metrics().value(metric));
        }

        long value(String metric) {
            return Math.round(agent.metrics().value(metric));
        }

        String state() {
            return member.label() + " has revision " + value(REVISION) + " with " + value(KEYS) + " keys";
        }
    }

    private DataComparison() {}

    /**
     * Collects a report, and a second one if the first has differences. A member can apply an entry between two of its metrics,
     * which looks like other data.
     */
    static ClusterReport confirmed(Supplier<ClusterReport> reports) {
        ClusterReport first = reports.get();
        return differences(first).isEmpty() ? first : reports.get();
    }

    /** Finds members that have applied the same entries, and have different revisions or numbers of keys. */
    static List<Finding> differences(ClusterReport report) {
        Map<Long, List<Replica>> byIndex = replicas(report).stream()
                .filter(replica -> replica.reports(APPLIED) && replica.reports(REVISION) && replica.reports(KEYS))
                .collect(Collectors.groupingBy(
                        replica -> replica.value(APPLIED), LinkedHashMap::new, Collectors.toList()));
        return byIndex.values().stream()
                .filter(group -> differ(group, REVISION) || differ(group, KEYS))
                .map(group -> group.stream().map(Replica::state).collect(Collectors.joining(", ")))
                .map(states -> new Finding("members have different data: " + states, ADVICE))
                .toList();
    }

    private static boolean differ(List<Replica> group, String metric) {
        return group.stream().map(replica -> replica.value(metric)).distinct().count() > 1;
    }

    private static List<Replica> replicas(ClusterReport report) {
        List<Replica> replicas = new ArrayList<>();
        for (ListedMember member : report.members()) {
            AgentReport agent = report.report(member);
            if (agent != null) {
                replicas.add(new Replica(member, agent));
            }
        }
        return replicas;
    }
}
