package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckSummary;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The health checks of one instance, which can change while they run. Their combined status is the worst status of any
 * check without a tag. Confined to its loop.
 */
public final class HealthChecks {
    private static final List<Status> WORST_FIRST =
            List.of(Status.CRITICAL, Status.STARTING, Status.WARNING, Status.PASSING);

    final EventLoop loop;
    final Probes probes;
    final Runnable onStatus;

    private List<HealthCheck> checks = List.of();
    private String instance = "";
    private boolean started;

    /**
     * @param onStatus runs on the loop after the first conclusive result of a check and after each status change of a
     *     check, and when a check is refused or passes again
     */
    public HealthChecks(EventLoop loop, Probes probes, Runnable onStatus) {
        this.loop = loop;
        this.probes = probes;
        this.onStatus = onStatus;
    }

    public void start() {
        started = true;
        checks.forEach(HealthCheck::start);
    }

    public void stop() {
        checks.forEach(HealthCheck::stop);
    }

    /**
     * Sets the checks. A check that is already running keeps its status until its next results. A new check of a healthy
     * instance is passing until its first results, so that a change of definition does not interrupt the traffic.
     *
     * @param newInstance service and id of the checked instance, for log lines
     * @param definitions checks with distinct ids
     */
    public void define(String newInstance, List<CheckDefinition> definitions) {
        define(newInstance, definitions, Set.of(Status.STARTING));
    }

    /** @param keepTraffic the initial statuses with which a new check of a healthy instance is passing instead */
    public void define(String newInstance, List<CheckDefinition> definitions, Set<Status> keepTraffic) {
        List<HealthCheck> ended = new ArrayList<>(checks);
        Map<String, HealthCheck> continued = takeContinued(ended, definitions, !instance.equals(newInstance));
        instance = newInstance;
        List<HealthCheck> after = new ArrayList<>(definitions.size());
        boolean healthy = started && status().getsTraffic();
        for (CheckDefinition definition : definitions) {
            HealthCheck check = continued.get(definition.id());
            if (check == null) {
                Status initial = definition.initialStatus();
                boolean keeps = healthy && keepTraffic.contains(initial) && !definition.setsTag();
                check = new HealthCheck(this, definition, keeps ? Status.PASSING : initial);
                if (started) {
                    check.start();
                }
            } else {
                check.change(definition);
            }
            after.add(check);
        }
        ended.forEach(HealthCheck::stop);
        checks = List.copyOf(after);
    }

    /**
     * Removes the running checks that a definition continues, and returns them by its id. The id alone does not tell, because a
     * default id contains the position of the check and the id of the instance.
     *
     * @param renamed whether the instance has another id, as after a change of its address
     */
    private static Map<String, HealthCheck> takeContinued(
            List<HealthCheck> running, List<CheckDefinition> definitions, boolean renamed) {
        List<BiPredicate<CheckDefinition, CheckDefinition>> closestFirst = List.of(
                (one, other) -> one.id().equals(other.id()) && one.action().equals(other.action()),
                (one, other) -> one.action().equals(other.action())
                        && withoutPosition(one).equals(withoutPosition(other)),
                (one, other) -> one.id().equals(other.id()),
                (one, other) -> renamed);
        Map<String, HealthCheck> continued = new HashMap<>();
        for (BiPredicate<CheckDefinition, CheckDefinition> same : closestFirst) {
            for (CheckDefinition definition : definitions) {
                running.remove(continued.computeIfAbsent(
                        definition.id(),
                        id -> running.stream()
                                .filter(check -> same.test(check.definition(), definition))
                                .filter(check -> !isAnother(check.definition(), definition))
                                .findFirst()
                                .orElse(null)));
            }
        }
        return continued;
    }

    /** A default id is only a position, so another name or type there is another check. A tag needs a pass of its own target. */
    private static boolean isAnother(CheckDefinition running, CheckDefinition next) {
        if (running.action() instanceof CheckAction.Refused || next.action() instanceof CheckAction.Refused) {
            return !running.action().equals(next.action());
        }
        if (running.setsTag() || next.setsTag()) {
            return !running.tag().equals(next.tag()) || !running.action().equals(next.action());
        }
        return next.id().startsWith("service:")
                && (running.type() != next.type() || !running.name().equals(next.name()));
    }

    private static String withoutPosition(CheckDefinition check) {
        return check.id().replaceFirst("^(service:.+?)(:[0-9]+)+$", "$1");
    }

    /**
     * Sets the status that the service reports for a TTL check. Returns false if there is no check with this id.
     *
     * @throws InvalidServiceException if the check is not a TTL check
     */
    public boolean report(String checkId, Status status, String output) {
        for (HealthCheck check : checks) {
            if (check.id().equals(checkId)) {
                check.report(status, output);
                return true;
            }
        }
        return false;
    }

    /** Makes all checks without a tag critical, because the process of the instance has ended. */
    public void crash() {
        ofStatus().forEach(HealthCheck::crash);
        onStatus.run();
    }

    /**
     * A process has registered or connected. If a check is critical and was refused since its last pass, that process is a new one. The
     * check then runs like that of a new instance for a minute: at least every second, and its first pass counts. No status changes.
     */
    public void processAnnounced() {
        ofStatus().forEach(HealthCheck::processAnnounced);
    }

    /** Whether each check allows traffic because of a result, and not only by its initial status. */
    public boolean havePassed() {
        return ofStatus().allMatch(HealthCheck::hasPassed);
    }

    /** Whether a check is critical because it has never passed, or because its status is fixed. */
    public boolean isHeldBack() {
        return ofStatus().anyMatch(HealthCheck::isHeldBack);
    }

    /** Whether an HTTP or gRPC check is critical although its server has not refused the connection. */
    public boolean failWithOpenPort() {
        return ofStatus().anyMatch(HealthCheck::failsWithOpenPort);
    }

    /** Whether the last connection of a check was closed without a response, so that an open port is only that of a proxy. */
    public boolean dropRequests() {
        return ofStatus().anyMatch(HealthCheck::dropsRequests);
    }

    /** Whether the TTL of a check has ended. */
    public boolean lackReports() {
        return ofStatus().anyMatch(HealthCheck::lacksReport);
    }

    /** Returns the protocol in which a check talks to this endpoint. One at another port tells nothing of it. */
    public PortProtocol protocolAt(HostPort endpoint) {
        return ofStatus()
                .map(check -> check.protocolAt(endpoint))
                .max(Comparator.naturalOrder())
                .orElse(PortProtocol.NONE);
    }

    /** Whether the process has crashed, or this endpoint has refused a check that has not passed since. */
    public boolean foundClosed(HostPort endpoint) {
        return ofStatus().anyMatch(check -> check.hasCrashed() || check.wasRefusedBy(endpoint));
    }

    /** Returns the state of the TTL checks for {@link #resume}, by check id. */
    public Map<String, ReportedStatus> reported() {
        Map<String, ReportedStatus> reported = new TreeMap<>();
        for (HealthCheck check : checks) {
            ReportedStatus status = check.reported();
            if (status != null) {
                reported.put(check.id(), status);
            }
        }
        return reported;
    }

    /**
     * Continues the checks of an earlier run of the agent, before {@link #start}. TTL checks keep their status for the rest
     * of their TTL: the service does not know of the restart, and its next report can be a whole TTL away.
     */
    public void resume(Map<String, ReportedStatus> reported) {
        for (HealthCheck check : checks) {
            check.resume();
            ReportedStatus earlier = reported.get(check.id());
            if (earlier != null) {
                check.resume(earlier);
            }
        }
    }

    /**
     * Continues with the statuses in the record of an earlier run of the agent, for TTL checks that have neither a saved
     * status nor a report.
     */
    public void restore(List<CheckSummary> stored) {
        for (HealthCheck check : ofStatus().toList()) {
            for (CheckSummary summary : stored) {
                Status status = summary.status();
                if (summary.id().equals(check.id()) && (status.getsTraffic() || status == Status.CRITICAL)) {
                    check.resume(
                            new ReportedStatus(status, "as before the restart of the agent", loop.currentTimeMillis()));
                }
            }
        }
    }

    /** Gives each TTL check its whole TTL, and keeps its status. */
    public void restartTtls() {
        checks.forEach(HealthCheck::restartTtl);
    }

    /** Continues the probes of another agent: a status changes only after as many results as if that agent had gone on. */
    public void takeOver(List<CheckSummary> stored) {
        for (HealthCheck check : ofStatus().toList()) {
            stored.stream()
                    .filter(summary -> summary.id().equals(check.id()) && summary.status() != Status.DRAINING)
                    .forEach(check::takeOver);
        }
    }

    /** Keeps the tags that the record of an earlier run or checker has, until the first result of their probes. */
    public void takeOverTags(Predicate<String> stored) {
        checks.stream()
                .filter(check -> check.definition().setsTag()
                        && stored.test(check.definition().tag()))
                .forEach(check -> check.takeOver(new CheckSummary(check.id(), "", "", Status.PASSING)));
    }

    /** Whether all checks with this tag pass. */
    public boolean passes(String tag) {
        return checks.stream()
                .filter(check -> check.definition().tag().equalsIgnoreCase(tag))
                .allMatch(check -> check.status() == Status.PASSING);
    }

    private Stream<HealthCheck> ofStatus() {
        return checks.stream().filter(check -> !check.definition().setsTag());
    }

    /** Lets the first result of each probe decide, for an instance that is not new but whose last status is unknown. */
    public void endStart() {
        checks.forEach(HealthCheck::endStart);
    }

    /**
     * Returns after which time the instance has to be deregistered because of checks that are critical, or that have not
     * passed since the start; null if there is none.
     */
    public @Nullable Duration deregisterAfter() {
        return ofStatus()
                .map(HealthCheck::deregisterAfter)
                .filter(Objects::nonNull)
                .min(Comparator.naturalOrder())
                .orElse(null);
    }

    /** Whether each check has had a conclusive result, so that {@link #status} is meaningful. */
    public boolean conclusive() {
        return ofStatus().allMatch(HealthCheck::conclusive);
    }

    /** Whether the results of a check allow no traffic, whatever those of the others will be. */
    public boolean failed() {
        return ofStatus().anyMatch(HealthCheck::failed);
    }

    /** Like {@link #failed}, except for a TTL that has ended because the agent was stopped. The service then has one more TTL to report. */
    public boolean failedByService() {
        return ofStatus().anyMatch(HealthCheck::failedByService);
    }

    /** Returns the worst of some statuses of checks; passing if there is none. */
    public static Status worst(List<Status> statuses) {
        for (Status status : WORST_FIRST) {
            if (statuses.contains(status)) {
                return status;
            }
        }
        return Status.PASSING;
    }

    /** Returns the worst status of any check; passing if there is none. */
    public Status status() {
        // A registration asks for this a dozen times.
        int worst = WORST_FIRST.size() - 1;
        for (HealthCheck check : checks) {
            int rank = check.definition().setsTag() ? -1 : WORST_FIRST.indexOf(check.status());
            worst = rank < 0 ? worst : Math.min(worst, rank);
        }
        return WORST_FIRST.get(worst);
    }

    /** Returns why the status is not passing; empty if it is. Changes only with the status and the first results. */
    public String reason() {
        return cause().map(HealthCheck::reason).orElse("");
    }

    /** Returns the first check that explains why the status is not passing. */
    private Optional<HealthCheck> cause() {
        Status worst = status();
        if (worst == Status.PASSING) {
            return Optional.empty();
        }
        return ofStatus()
                .filter(check -> check.status() == worst)
                .filter(check -> !check.reason().isEmpty())
                .findFirst();
    }

    /** Returns the status of each check for the instance record. Clients judge by these, so checks with a tag are left out. */
    public List<CheckSummary> summaries() {
        return ofStatus().map(check -> check.summary(true)).toList();
    }

    /** Like {@link #summaries}, but a check without a name is not named after its target. */
    public List<CheckSummary> summariesWithoutTargets() {
        return ofStatus().map(check -> check.summary(false)).toList();
    }

    /** Like {@link #reason}, but without the target and the output. */
    public String reasonWithoutOutput() {
        String verdict = status() == Status.WARNING ? "warns" : "does not pass";
        return cause().map(check -> check.hasCrashed()
                        ? check.reason()
                        : "the " + check.definition().type().text() + " check " + verdict)
                .orElse("");
    }

    /** Like {@link #summaries}, for the checks of a node. */
    public List<NodeState.Check> ofNode(boolean withOutputs) {
        return checks.stream().map(check -> check.ofNode(withOutputs)).toList();
    }

    /** Returns the state of each check: those of {@link #summaries} in that order, and then those with a tag. */
    public List<CheckView> views() {
        return checks.stream()
                .sorted(Comparator.comparing(check -> check.definition().setsTag()))
                .map(HealthCheck::view)
                .toList();
    }

    /** Service and id of the checked instance, for log lines. */
    String instance() {
        return instance;
    }
}
