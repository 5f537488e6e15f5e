package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Checks the backups of the members that have {@code --backup-dir}. */
final class BackupChecks {
    /** Time that a backup may take, as in the alert. */
    private static final double GRACE_SECONDS = 30 * 60;

    private BackupChecks() {}

    static CheckOutcome backups(ClusterReport report) {
        List<Finding> findings = new ArrayList<>();
        String newest = null;
        double newestAge = Double.POSITIVE_INFINITY;
        for (Map.Entry<String, AgentReport> agent : report.agents().entrySet()) {
            MetricSamples metrics = agent.getValue().metrics();
            double age = metrics.value("rollcall_backup_age_seconds");
            if (Double.isNaN(age)) {
                continue;
            }
            boolean none = Double.isInfinite(age);
            String state = none
                    ? agent.getKey() + " has no backup yet"
                    : "the last good backup of " + agent.getKey() + " is " + duration(age) + " old";
            if (age <= newestAge) {
                newest = state;
                newestAge = age;
            }
            double waitedSeconds = none
                    ? report.time().getEpochSecond() - metrics.value("process_start_time_seconds")
                    : age - metrics.value("rollcall_backup_interval_seconds");
            if (metrics.value("rollcall_backup_failures") > 0) {
                String action =
                        "see the lines with 'backup:' in its log: it needs write permission and free space in its --backup-dir";
                findings.add(new Finding(state + ", and its last attempt has failed", action));
            } else if (metrics.value("rollcall_backup_outdated") > 0) {
                String action = "wait for the next one, which is due; a restore of this one would undo that change";
                findings.add(new Finding(state + ", and users, roles or tokens have changed since", action));
            } else if (waitedSeconds > GRACE_SECONDS) {
                String action = "check that it follows a leader, and that the disk of its --backup-dir responds";
                findings.add(new Finding(state + ", and the next one is overdue", action));
            }
        }
        if (newest != null) {
            return CheckOutcome.of("backups", newest, findings);
        }
        if (!report.labels(report::isUnexamined).isEmpty()) {
            return CheckOutcome.skipped("backups", "not all members were examined");
        }
        String none = "no member that responds has --backup-dir";
        return servesOtherHosts(report)
                ? CheckOutcome.warning("backups", new Finding(none, "start the voters with --backup-dir"))
                : CheckOutcome.skipped("backups", none);
    }

    private static boolean servesOtherHosts(ClusterReport report) {
        return report.members().stream()
                .filter(ListedMember::responds)
                .flatMap(member -> member.clientUrls().stream())
                .anyMatch(
                        url -> !HostAddress.isLoopback(StoreEndpoint.parse(url).host()));
    }

    private static String duration(double seconds) {
        long whole = (long) seconds;
        return whole < 120 ? whole + " s" : whole < 7_200 ? whole / 60 + " min" : whole / 3_600 + " h";
    }
}
