package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks of the cluster: its leader, its voters and their data. */
final class MemberChecks {
    private static final String NO_MEMBERS = "no agent lists the members";
    private static final Pattern ALARM = Pattern.compile("memberID:(\\d+) alarm:(\\w+)");
    /** Members are asked one after the other, so that under load their indexes differ. */
    private static final long MAX_LAG = 5_000;

    private static final double FULL = 0.8;
    /** A member needs space for a second copy of its store, and refuses writes below 64 MiB. */
    private static final long RESERVE_BYTES = 256L << 20;

    private static final int FREQUENT_ELECTIONS = 4;
    private static final int FREQUENT_STALLS = 10;
    private static final String RECENTLY = " in the last 10 minutes";
    private static final String PAUSES = "CPU limits, swapping, long garbage collections";

    private MemberChecks() {}

    static CheckOutcome leader(ClusterReport report) {
        List<String> voters = report.labels(ListedMember::voter);
        if (voters.isEmpty()) {
            return CheckOutcome.skipped("leader", NO_MEMBERS);
        }
        if (report.leader().isPresent()) {
            return CheckOutcome.of("leader", report.leader().get().label(), List.of());
        }
        List<String> missing = report.labels(member -> member.voter() && report.isDown(member));
        int running = voters.size() - missing.size();
        int quorum = voters.size() / 2 + 1;
        Finding finding = running < quorum
                ? new Finding(
                        "there is no leader, so writes and registrations wait: " + running + " of " + voters.size()
                                + " voters run, " + quorum + " are needed",
                        "start " + Diagnosis.names(missing.stream()) + "; only if their disks are lost,"
                                + " start one of the others once with --force-new-cluster")
                : new Finding(
                        "there is no leader, although " + running + " of " + voters.size() + " voters run",
                        "check that the voters reach each other at their peer URLs, and what 'Peers'"
                                + " warns of in their logs");
        return CheckOutcome.of("leader", "", List.of(finding));
    }

    /** Is left out unless a member has seen several elections recently. */
    static Optional<CheckOutcome> elections(ClusterReport report) {
        long elections = report.agents().values().stream()
                .mapToLong(agent -> (long) agent.metrics().value("rollcall_recent_elections"))
                .max()
                .orElse(0);
        if (elections < 2) {
            return Optional.empty();
        }
        // In a rolling restart, a member sees at most one election for each other voter.
        boolean frequent = elections
                >= Math.max(
                        FREQUENT_ELECTIONS, report.labels(ListedMember::voter).size());
        Finding finding = new Finding(
                "the voters have elected a leader " + elections + " times" + RECENTLY
                        + ", which delays writes and the removal of dead instances",
                "check the voters for pauses (" + PAUSES + ") and their network for loss; if delays of a second are"
                        + " normal there, raise --election-timeout");
        return Optional.of(CheckOutcome.of("elections", elections + RECENTLY, frequent ? List.of(finding) : List.of()));
    }

    /** Is left out unless a leader keeps stalling. Stalls below the election timeout cause no election. */
    static Optional<CheckOutcome> stalls(ClusterReport report) {
        List<Finding> findings = new ArrayList<>();
        report.agents().forEach((name, agent) -> {
            double stalls = agent.metrics().value("rollcall_recent_leader_stalls");
            if (stalls >= FREQUENT_STALLS) {
                findings.add(new Finding(
                        name + " has stalled " + (long) stalls + " times as the leader" + RECENTLY,
                        "check its machine for " + PAUSES + "; 'rollcall move-leader' lets another voter lead"));
            }
        });
        return findings.isEmpty() ? Optional.empty() : Optional.of(CheckOutcome.of("stalls", "", findings));
    }

    static CheckOutcome voters(ClusterReport report) {
        if (report.members().isEmpty()) {
            return CheckOutcome.skipped("voters", NO_MEMBERS);
        }
        long voters = report.members().stream().filter(ListedMember::voter).count();
        long learners = report.members().size() - voters;
        List<Finding> findings = new ArrayList<>();
        List<String> down = report.labels(member -> member.voter() && report.isDown(member));
        if (!down.isEmpty()) {
            long running = voters - down.size();
            String count = running + " of " + voters + (running == 1 ? " voters responds: " : " voters respond: ");
            String action =
                    "bring back or replace " + Diagnosis.names(down.stream()) + ", and stop no other voter until then";
            findings.add(new Finding(count + margin(running - voters / 2), action));
        }
        if (voters % 2 == 0) {
            String action =
                    "add one with 'rollcall invite --voter' or 'rollcall member add', or remove one with 'rollcall member remove'";
            findings.add(new Finding(voters + " voters tolerate no more failures than " + (voters - 1), action));
        }
        String others = learners == 0 ? "" : ", and " + learners + (learners == 1 ? " learner" : " learners");
        return CheckOutcome.of("voters", voters + others, findings);
    }

    /** @param failures number of further failures that cost the quorum */
    private static String margin(long failures) {
        if (failures < 1) {
            return "that is no quorum";
        }
        return failures == 1 ? "one more failure stops the cluster" : failures + " more failures stop the cluster";
    }

    /** Members that have applied the same entries must have the same data. */
    static CheckOutcome data(ClusterReport report) {
        List<ListedMember> responding =
                report.members().stream().filter(ListedMember::responds).toList();
        if (responding.isEmpty()) {
            return CheckOutcome.skipped("data", "no member responds");
        }
        List<Finding> findings = new ArrayList<>();
        long newest = responding.stream().mapToLong(ListedMember::applied).max().orElse(0);
        for (ListedMember member : responding) {
            long behind = newest - member.applied();
            if (behind > MAX_LAG) {
                String action = "wait if the number falls; otherwise check its disk, its processor and its network";
                findings.add(new Finding(member.label() + " is " + behind + " entries behind", action));
            }
        }
        findings.addAll(DataComparison.differences(report));
        return CheckOutcome.of("data", "no member is behind", findings);
    }

    static CheckOutcome alarms(ClusterReport report) {
        Set<Finding> findings = new LinkedHashSet<>();
        for (ListedMember member : report.members()) {
            for (String error : member.errors()) {
                Matcher alarm = ALARM.matcher(error);
                if (alarm.find()) {
                    String id = Long.toHexString(Long.parseUnsignedLong(alarm.group(1)));
                    findings.add(alarm(report.name(id, id), alarm.group(2)));
                }
            }
        }
        return report.members().isEmpty()
                ? CheckOutcome.skipped("alarms", NO_MEMBERS)
                : CheckOutcome.of("alarms", "none", List.copyOf(findings));
    }

    private static Finding alarm(String member, String type) {
        return type.equals("NOSPACE")
                ? new Finding(
                        member + " has no space left, so all members refuse new data",
                        "free disk space there or, if the store has reached its quota, delete keys and run 'etcdctl compact';"
                                + " the alarm then ends by itself")
                : new Finding(member + " has raised the alarm " + type, DataComparison.ADVICE);
    }

    static CheckOutcome space(ClusterReport report) {
        List<Finding> findings = new ArrayList<>();
        ListedMember largest = report.members().stream()
                .max(Comparator.comparingLong(member -> member.store().bytes()))
                .orElse(null);
        if (largest == null || largest.store().bytes() == 0) {
            return CheckOutcome.skipped("space", "no member responds");
        }
        ListedMember.StoreSize store = largest.store();
        if (store.quotaBytes() > 0 && store.inUseBytes() > FULL * store.quotaBytes()) {
            findings.add(new Finding(
                    "the store of " + largest.label() + " has " + size(store.inUseBytes()) + " of at most "
                            + size(store.quotaBytes()) + ", then writes are refused",
                    "delete keys that are not needed, or raise --quota-backend-bytes on all members"));
        }
        report.agents().forEach((name, agent) -> {
            MetricSamples metrics = agent.metrics();
            double free = metrics.value("rollcall_disk_free_bytes");
            if (free < RESERVE_BYTES + metrics.value("etcd_mvcc_db_total_size_in_bytes")) {
                findings.add(new Finding(
                        "the disk of " + name + " has " + size((long) free) + " left, below 64 MiB writes are refused",
                        "free disk space there, or enlarge the disk"));
            }
            double index = metrics.value("rollcall_index_bytes");
            double most = metrics.value("rollcall_index_quota_bytes");
            if (index > FULL * most) {
                findings.add(new Finding(
                        "the keys of " + name + " need " + size((long) index) + " of at most " + size((long) most)
                                + " of memory, then writes are refused",
                        "delete keys that are not needed, or give all members more memory (-Xmx)"));
            }
        });
        return CheckOutcome.of("space", "the store has " + size(store.bytes()), findings);
    }

    private static String size(long bytes) {
        if (bytes >= 10L << 30) {
            return Math.round(bytes / (double) (1L << 30)) + " GiB";
        }
        return bytes < 1 << 20 ? bytes / 1024 + " KiB" : (bytes >> 20) + " MiB";
    }
}
