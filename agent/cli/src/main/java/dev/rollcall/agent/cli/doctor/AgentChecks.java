package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.AgentReport.ClockOffset;
import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** Checks of single agents and of their machines. */
final class AgentChecks {
    private static final long CLOCK_LIMIT_MS = 1_000;
    /** Each write waits for an fsync on a quorum. etcd recommends less than 10 ms. */
    private static final double FSYNC_LIMIT_SECONDS = 0.05;
    /** The first fsyncs after a start are slower. */
    private static final int MIN_FSYNCS = 100;

    private AgentChecks() {}

    static CheckOutcome agents(ClusterReport report) {
        List<Finding> findings = new ArrayList<>();
        for (StoreEndpoint endpoint : report.given()) {
            AgentReport agent = report.reports().get(endpoint);
            // The check of the ports reports a member, but runs only if some agent responds.
            List<String> members = report.labels(member -> member.clientUrls().contains(AgentReport.url(endpoint)));
            boolean reported = !members.isEmpty() && !report.agents().isEmpty();
            if (agent != null && !agent.responds() && !reported) {
                findings.add(noAgent(endpoint.toString(), agent));
            }
        }
        List<String> down = report.labels(member -> member.started() && report.isDown(member));
        if (!down.isEmpty()) {
            String problem = Diagnosis.names(down.stream()) + (down.size() == 1 ? " does" : " do") + " not respond";
            findings.add(new Finding(problem, "follow the advice of the check 'ports'"));
        }
        if (report.members().isEmpty()) {
            report.agents().forEach((name, agent) -> findings.add(withoutMembers(name, agent)));
        }
        boolean leader = report.leader().isPresent();
        report.agents().forEach((name, agent) -> {
            AgentReport.Unready unready = agent.unready();
            // Without a leader, no agent is ready.
            if (unready != null && (leader || unready.starting())) {
                findings.add(new Finding(name + " is not ready: " + unready.reason(), unready.action()));
            }
        });
        findings.addAll(otherClusters(report));
        Set<String> names = report.agents().keySet();
        return CheckOutcome.of(
                "agents", Diagnosis.names(names.stream()) + (names.size() == 1 ? " responds" : " respond"), findings);
    }

    /** Without a list of members, most checks are skipped. */
    private static Finding withoutMembers(String name, AgentReport agent) {
        if (!agent.isRollcall()) {
            return noAgent(name, agent);
        }
        if (agent.refusals().contains(AgentReport.NEEDS_USER) && agent.unready() == null) {
            return new Finding(name + " shows its members to users only", AgentReport.NEEDS_USER.action());
        }
        AgentReport.Unready unready = agent.unready();
        if (unready != null && unready.reason().contains("this key is")) {
            return new Finding(
                    name + " is not ready: " + unready.reason(), "start it with the line of 'rollcall invite'");
        }
        return new Finding(
                name + " is not connected to a member of its cluster",
                "start the voters, or correct its --join, --agent-user and --agent-password-file; its log says what it tried");
    }

    /** Describes an endpoint that does not respond, or at which another program does. */
    static Finding noAgent(String name, AgentReport report) {
        AgentReport.Failure failure = report.failure();
        if (failure == null) {
            String actual = report.version().isEmpty() ? "" : ", but " + report.version();
            return new Finding(name + " is not an agent of Rollcall" + actual, "name agents with --endpoints");
        }
        String action = switch (failure.cause()) {
            case TLS, NO_CERTIFICATES -> "give the certificates with --cacert, --cert and --key";
            case NOT_HTTP -> "name the client port of an agent with --endpoints, not its peer port";
            case NEEDS_HTTPS -> "correct --endpoints, and give the certificates with --cacert, --cert and --key";
            case OTHER -> "start the agent there, or name running agents with --endpoints";
        };
        return new Finding(name + " does not respond: " + failure.reason(), action);
    }

    /** A voter that is started without the others, by mistake, forms a cluster of its own. */
    private static List<Finding> otherClusters(ClusterReport report) {
        Set<String> ids = report.members().stream().map(ListedMember::id).collect(Collectors.toSet());
        List<Finding> findings = new ArrayList<>();
        report.lists().forEach((endpoint, members) -> {
            if (!members.isEmpty() && members.stream().map(ListedMember::id).noneMatch(ids::contains)) {
                findings.add(new Finding(
                        endpoint + " belongs to another cluster, with the members "
                                + Diagnosis.names(members.stream().map(ListedMember::label)),
                        "if it was started alone by mistake, delete its data directory and start it with --join, or with"
                                + " --initial-cluster and all members"));
            }
        });
        return findings;
    }

    /** Is left out unless agents wait for a voter. */
    static Optional<CheckOutcome> admission(ClusterReport report) {
        String action =
                "wait: this ends by itself, and leases are renewed meanwhile; if it lasts, give the voters more processors";
        List<Finding> findings = new ArrayList<>();
        report.agents().forEach((name, agent) -> {
            double seconds = agent.metrics().value("rollcall_admission_wait_seconds");
            double queued = agent.metrics().value("rollcall_admission_queue_agents");
            if (seconds >= 1) {
                findings.add(new Finding(
                        name + " has been waiting for " + Math.round(seconds) + " s to be admitted by its voter",
                        action));
            }
            if (queued > 0) {
                findings.add(
                        new Finding(Math.round(queued) + " agent(s) are waiting to be admitted by " + name, action));
            }
        });
        return findings.isEmpty() ? Optional.empty() : Optional.of(CheckOutcome.of("admission", "", findings));
    }

    static CheckOutcome versions(ClusterReport report) {
        Map<String, List<String>> versions = new TreeMap<>();
        report.agents().forEach((name, agent) -> {
            if (!agent.version().isEmpty()) {
                versions.computeIfAbsent(agent.version(), version -> new ArrayList<>())
                        .add(name);
            }
        });
        if (versions.isEmpty()) {
            return CheckOutcome.skipped("versions", "no agent reports one");
        }
        List<String> each = new ArrayList<>();
        versions.forEach((version, names) ->
                each.add(Diagnosis.names(names.stream()) + (names.size() == 1 ? " runs " : " run ") + version));
        // Client agents can have etcd as their store.
        long ofEtcd = versions.keySet().stream()
                .filter(version -> version.startsWith(AgentReport.ETCD))
                .count();
        boolean mixed = ofEtcd > 1 || versions.size() - ofEtcd > 1;
        String action = "finish the upgrade: new functions are not used before all members have them; 'rollcall"
                + " doctor --upgrading' tells when the next agent may be stopped";
        List<Finding> findings = mixed ? List.of(new Finding(String.join(", ", each), action)) : List.of();
        return CheckOutcome.of("versions", String.join(", ", versions.keySet()), findings);
    }

    static CheckOutcome clocks(ClusterReport report) {
        Map<String, ClockOffset> clocks = new LinkedHashMap<>();
        report.agents().forEach((name, agent) -> {
            if (agent.clock() != null) {
                clocks.put(name, agent.clock());
            }
        });
        if (clocks.isEmpty()) {
            return CheckOutcome.skipped("clocks", "no agent reports its time");
        }
        clocks.put("this machine", new ClockOffset(0, 0));
        Finding worst = null;
        int most = 0;
        for (Map.Entry<String, ClockOffset> clock : clocks.entrySet()) {
            List<String> behind = different(clocks, other -> clock.getValue().aheadOfMs(other));
            List<String> ahead = different(clocks, other -> other.aheadOfMs(clock.getValue()));
            // The clock that differs from most others is wrong.
            if (behind.size() + ahead.size() > most) {
                most = behind.size() + ahead.size();
                worst = wrongClock(clocks, clock.getKey(), behind.size() > ahead.size() ? behind : ahead);
            }
        }
        return CheckOutcome.of("clocks", "differ by less than 2 s", worst == null ? List.of() : List.of(worst));
    }

    private static List<String> different(Map<String, ClockOffset> clocks, ToLongFunction<ClockOffset> differenceMs) {
        return clocks.entrySet().stream()
                .filter(other -> differenceMs.applyAsLong(other.getValue()) > CLOCK_LIMIT_MS)
                .map(Map.Entry::getKey)
                .toList();
    }

    private static Finding wrongClock(Map<String, ClockOffset> clocks, String wrong, List<String> others) {
        ClockOffset clock = clocks.getOrDefault(wrong, new ClockOffset(0, 0));
        ClockOffset other = clocks.getOrDefault(others.get(0), clock);
        long aheadMs = clock.aheadOfMs(other);
        return new Finding(
                "the clock of " + wrong + " is " + Math.max(aheadMs, other.aheadOfMs(clock)) / 1_000 + " s "
                        + (aheadMs > 0 ? "ahead of" : "behind") + " that of " + Diagnosis.names(others.stream()),
                "synchronize all machines with NTP ('timedatectl' shows the state): otherwise certificates, tokens and the"
                        + " times in logs are wrong");
    }

    static CheckOutcome disks(ClusterReport report) {
        List<Finding> findings = new ArrayList<>();
        double slowest = Double.NaN;
        for (Map.Entry<String, AgentReport> agent : report.agents().entrySet()) {
            MetricSamples metrics = agent.getValue().metrics();
            double seconds = metrics.value("rollcall_wal_fsync_recent_seconds");
            if (Double.isNaN(seconds)) {
                continue;
            }
            slowest = Double.isNaN(slowest) ? seconds : Math.max(slowest, seconds);
            if (seconds > FSYNC_LIMIT_SECONDS
                    && metrics.value("etcd_disk_wal_fsync_duration_seconds_count") >= MIN_FSYNCS) {
                findings.add(new Finding(
                        "the disk of " + agent.getKey() + " takes " + Math.round(seconds * 1_000)
                                + " ms for an fsync, which delays all writes",
                        "stop other programs that write to it, or move the data directory to a faster disk"));
            }
        }
        return Double.isNaN(slowest)
                ? CheckOutcome.skipped("disks", "no member reports the duration of its fsyncs")
                : CheckOutcome.of(
                        "disks", "an fsync takes up to " + Math.round(Math.ceil(slowest * 1_000)) + " ms", findings);
    }
}
