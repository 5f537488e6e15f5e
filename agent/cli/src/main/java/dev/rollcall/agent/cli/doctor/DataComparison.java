package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares the data of members, as far as their builds allow it. Release 8a8d120 does not report its number of keys, and has
 * another hash of the same keys than later builds.
 */
final class DataComparison {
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

        boolean hasFirstHash() {
            return agent.version().equals(Builds.FIRST_RELEASE);
        }

        String state() {
            return member.label() + " has revision " + value(REVISION)
                    + (reports(KEYS) ? " with " + value(KEYS) + " keys" : "");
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
                .filter(replica -> replica.reports(APPLIED) && replica.reports(REVISION))
                .collect(Collectors.groupingBy(
                        replica -> replica.value(APPLIED), LinkedHashMap::new, Collectors.toList()));
        return byIndex.values().stream()
                .filter(group -> differ(group, REVISION) || differ(group, KEYS))
                .map(group -> group.stream().map(Replica::state).collect(Collectors.joining(", ")))
                .map(states -> new Finding("members have different data: " + states, advice(report)))
                .toList();
    }

    private static boolean differ(List<Replica> group, String metric) {
        Stream<Replica> reporting = group.stream().filter(replica -> replica.reports(metric));
        return reporting.map(replica -> replica.value(metric)).distinct().count() > 1;
    }

    /** Says what cannot be compared, as a continuation of a sentence; empty if everything can. */
    static String omissions(ClusterReport report) {
        List<Replica> replicas = replicas(report);
        String uncounted = names(replicas, replica -> !replica.reports(KEYS));
        return (replicas.size() < 2 || uncounted.isEmpty() ? "" : "; number of keys not compared for " + uncounted)
                + (hashesDiffer(replicas) ? "; " + incomparable(replicas) : "");
    }

    /** Says how to find the member with the wrong data. */
    static String advice(ClusterReport report) {
        List<Replica> replicas = replicas(report);
        return hashesDiffer(replicas)
                ? incomparable(replicas) + ": compare the output of 'etcdctl get \"\" --from-key --consistency s --rev"
                        + " REVISION' at each member, and replace the one that differs"
                : "compare the members with 'etcdctl endpoint hashkv --cluster', and replace the one that differs";
    }

    private static boolean hashesDiffer(List<Replica> replicas) {
        return replicas.stream().map(Replica::hasFirstHash).distinct().count() > 1;
    }

    private static String incomparable(List<Replica> replicas) {
        return "the hashkv of " + names(replicas, Replica::hasFirstHash)
                + " (release 8a8d120) is not comparable with that of "
                + names(replicas, replica -> !replica.hasFirstHash());
    }

    private static String names(List<Replica> replicas, Predicate<Replica> which) {
        return Diagnosis.names(
                replicas.stream().filter(which).map(replica -> replica.member().label()));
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
