package dev.rollcall.registry.core.checks;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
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
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One health check with its status. The definition can change while it runs. Confined to its loop. */
final class HealthCheck {
    private static final Logger LOG = LoggerFactory.getLogger(HealthCheck.class);
    /** Maximum number of distinct failure reasons logged until the check passes again. */
    private static final int MAX_LOGGED_REASONS = 5;
    /** A check that has not passed within this time is critical. */
    private static final long MAX_STARTING_MS = 60_000;

    private static final long STARTING_INTERVAL_MS = 1_000;

    private static final Pattern THIS_HOST = Pattern.compile("(?i)localhost|127\\.[0-9.]+|0\\.0\\.0\\.0|::1?");

    private static final String NO_REPORT = "no report yet";
    private static final String CRASHED = "the process has ended: its connection closed and its port refuses";

    private final EventLoop loop;
    private final Probes probes;
    private final HealthChecks owner;
    private final Set<String> loggedReasons = new HashSet<>();
    private CheckDefinition definition;
    private ResultSource source;
    private CheckState state;
    private Instant since;
    /** The last conclusive result; null before the first one. */
    private @Nullable CheckResult last;
    /** Output of the first result, or of the one that changed the status. */
    private String reason;

    /** Output of the first result since the check passes. Later ones would each cause a write. */
    private String passingOutput = "";

    private @Nullable String problem;
    private boolean started;
    private long startingTimer = -1;
    /** Up to the threshold. They count against a status that {@link #takeOver} finds later. */
    private int failuresWhileStarting;
    /** Whether the check is shown as critical until its first pass. */
    private boolean overdue;
    /** Whether a first result that fails makes the check critical. */
    private boolean resumed;

    /** Whether the action or the checked process has changed since the last result. */
    private boolean redefined;

    /** Whether the status is that of {@link #crash}, and the service has not reported since. */
    private boolean crashed;

    /** Whether the status of this TTL check is from an earlier run of the agent, and the service has had less than a TTL to report. */
    private boolean awaitsReport;

    private Sign sign = Sign.NONE;

    /** Until this time, a new process is expected: the check runs like that of a new instance, but stays critical. */
    private long quickUntilNanos;

    /** The last result that says something about the process behind the check's target. */
    private enum Sign {
        NONE,
        /** A result that allows traffic. */
        PASSED,
        /** A refused connection or a crash. */
        REFUSED
    }

    /** @param initial status before the first result */
    HealthCheck(HealthChecks owner, CheckDefinition definition, Status initial) {
        this.owner = owner;
        this.loop = owner.loop;
        this.probes = owner.probes;
        this.since = Instant.ofEpochMilli(loop.currentTimeMillis());
        this.quickUntilNanos = loop.nanoTime();
        this.definition = definition;
        this.state = CheckState.initial(definition.rise(), definition.fall()).with(initial);
        this.source = sourceOf(definition);
        this.reason = source instanceof ReportTimer ? NO_REPORT : "";
        if (definition.action() instanceof CheckAction.Refused refused) {
            set(new CheckResult(Outcome.FAIL, refused.reason()), state.with(Status.CRITICAL));
        }
    }

    private ResultSource sourceOf(CheckDefinition check) {
        if (check.action() instanceof CheckAction.Refused) {
            return new ResultSource.None();
        }
        if (check.action() instanceof CheckAction.Fixed) {
            return new ReportTimer(loop, ReportTimer.NEVER, this::expired);
        }
        return check.action() instanceof CheckAction.Ttl reports
                ? new ReportTimer(loop, reports.ttl(), this::expired)
                : new ProbeSchedule(loop, probeOf(check), this::intervalMs, this::handleResult);
    }

    private Probe probeOf(CheckDefinition check) {
        return HangProbe.appliesTo(check)
                ? HangProbe.of(probes, check, () -> status().getsTraffic())
                : probes.of(check);
    }

    /** A service that is starting gets traffic as soon as it is ready. Commands keep their interval, because they can be expensive. */
    private long intervalMs() {
        boolean starts = (status() == Status.STARTING && !resumed) || expectsNewProcess();
        boolean quick = starts && definition.type() != CheckAction.Type.COMMAND;
        return Math.min(definition.interval().toMillis(), quick ? STARTING_INTERVAL_MS : Long.MAX_VALUE);
    }

    void start() {
        probes.countChecks(started ? 0 : 1);
        started = true;
        expireIfTtlHasEnded();
        source.start();
        if (state.status() == Status.STARTING) {
            startingTimer = loop.after(MAX_STARTING_MS, this::startedTooLongAgo);
        } else if (last != null && definition.action() instanceof CheckAction.Ttl reports) {
            awaitsReport = true;
            startingTimer = loop.after(reports.ttl().toMillis(), () -> {
                awaitsReport = false;
                owner.onStatus.run();
            });
        }
    }

    /** See {@link HealthChecks#processAnnounced}. */
    void processAnnounced() {
        boolean ended = sign == Sign.REFUSED && state.status() == Status.CRITICAL;
        if (started && ended && source instanceof ProbeSchedule schedule) {
            boolean isQuick = expectsNewProcess();
            quickUntilNanos = loop.nanoTime() + TimeUnit.MILLISECONDS.toNanos(MAX_STARTING_MS);
            if (!isQuick) {
                schedule.stop();
                source = sourceOf(definition);
                source.start();
            }
        }
    }

    private boolean expectsNewProcess() {
        return sign == Sign.REFUSED && quickUntilNanos - loop.nanoTime() > 0;
    }

    private void startedTooLongAgo() {
        if (started && state.status() == Status.STARTING) {
            overdue = true;
            since = Instant.ofEpochMilli(loop.currentTimeMillis());
            if (last != null) {
                reason = last.summary();
            } else if (reason.isEmpty()) {
                reason = "no result yet";
            }
            owner.onStatus.run();
        }
    }

    void stop() {
        probes.countChecks(started ? -1 : 0);
        started = false;
        loop.cancel(startingTimer);
        source.stop();
        probes.problems().resolved(this);
    }

    String id() {
        return definition.id();
    }

    CheckDefinition definition() {
        return definition;
    }

    /** Changes the definition of a running check; the status stays until the next results. */
    void change(CheckDefinition newDefinition) {
        CheckDefinition before = definition;
        definition = newDefinition;
        boolean otherAction = !before.action().equals(newDefinition.action());
        if (last != null && source instanceof ProbeSchedule && otherAction) {
            redefined = true;
            reason = "not checked yet";
            sign = sign == Sign.PASSED ? Sign.NONE : sign;
        }
        if (otherAction || !before.notes().equals(newDefinition.notes())) {
            passingOutput = "";
        }
        state = state.withThresholds(newDefinition.rise(), newDefinition.fall());
        if (otherAction
                || !before.interval().equals(newDefinition.interval())
                || !before.timeout().equals(newDefinition.timeout())
                || HangProbe.appliesTo(before) != HangProbe.appliesTo(newDefinition)) {
            source.stop();
            source = sourceOf(newDefinition);
            if (started) {
                source.start();
            }
        }
    }

    /**
     * Sets the status that the service reports.
     *
     * @throws InvalidServiceException if this is not a TTL check
     */
    void report(Status status, String text) {
        if (definition.action() instanceof CheckAction.Refused refused) {
            throw new InvalidServiceException("check " + id() + " accepts no reports: " + refused.reason());
        }
        if (!(source instanceof ReportTimer timer)) {
            throw new InvalidServiceException("check " + id() + " of " + owner.instance() + " is run by the agent ("
                    + definition.type().text() + "): only ttl checks accept reports");
        }
        CheckResult result = new CheckResult(outcomeOf(status), text);
        timer.renew();
        redefined |= awaitsReport && status == Status.CRITICAL;
        awaitsReport = false;
        // The text of a new process replaces the reason, even if the status stays critical.
        redefined |= crashed;
        apply(result, state.with(status));
    }

    /** Makes the check critical without notifying its owner. It recovers as after any other failure. */
    void crash() {
        set(new CheckResult(Outcome.REFUSED, CRASHED), state.with(Status.CRITICAL));
        reason = CRASHED;
        crashed = true;
        awaitsReport = false;
    }

    boolean hasCrashed() {
        return crashed;
    }

    /** Whether the status allows traffic because of a result. That of a TTL check is always the service's own. */
    boolean hasPassed() {
        return status().getsTraffic() && (sign == Sign.PASSED || source instanceof ReportTimer);
    }

    /** Whether the check is critical without a failure of the service: it has never passed, cannot run, or an operator has set it. */
    boolean isHeldBack() {
        return status() == Status.CRITICAL
                && (state.status() == Status.STARTING
                        || definition.action() instanceof CheckAction.Fixed
                        || source instanceof ResultSource.None);
    }

    /** Whether the check is critical although its server has not refused the request. */
    boolean failsWithOpenPort() {
        return definition.type().isRequest()
                && last != null
                && state.status() == Status.CRITICAL
                && sign != Sign.REFUSED;
    }

    boolean dropsRequests() {
        return last != null && last.outcome() == Outcome.DROPPED;
    }

    boolean lacksReport() {
        return source instanceof ReportTimer timer && timer.remainingMs() <= 0;
    }

    /** Whether this endpoint has refused a probe since the check has last passed. */
    boolean wasRefusedBy(HostPort endpoint) {
        return sign == Sign.REFUSED && isOf(endpoint);
    }

    /** Returns what the check speaks with this endpoint. */
    PortProtocol protocolAt(HostPort endpoint) {
        CheckAction action = definition.action();
        boolean tls = action instanceof CheckAction.Http http
                ? CheckUrl.of(http.url()).secure()
                : action.tls() != null;
        if (definition.type() == CheckAction.Type.TCP && !tls) {
            return PortProtocol.NONE;
        }
        return !isOf(endpoint) ? PortProtocol.UNKNOWN : tls ? PortProtocol.TLS : PortProtocol.HTTP;
    }

    private boolean isOf(HostPort endpoint) {
        CheckAction action = definition.action();
        if (action instanceof CheckAction.Http http) {
            CheckUrl url = CheckUrl.of(http.url());
            return isSame(url.authority().host(), url.port(), endpoint);
        }
        HostPort target = action instanceof CheckAction.Tcp tcp
                ? tcp.address()
                : action instanceof CheckAction.Grpc grpc ? grpc.address() : null;
        return target != null && isSame(target.host(), target.port(), endpoint);
    }

    private static boolean isSame(String host, int port, HostPort endpoint) {
        return port == endpoint.port()
                && (host.equalsIgnoreCase(endpoint.host())
                        || THIS_HOST.matcher(host).matches());
    }

    private static Outcome outcomeOf(Status status) {
        return switch (status) {
            case PASSING -> Outcome.PASS;
            case WARNING -> Outcome.WARN;
            case CRITICAL -> Outcome.FAIL;
            case STARTING, DRAINING, SUSPECT ->
                throw new InvalidServiceException(
                        "a check cannot be reported as " + status.text() + ": use passing, warning or critical");
        };
    }

    /** Returns what {@link #resume(ReportedStatus)} needs; null unless this is a TTL check with a status to keep. */
    @Nullable
    ReportedStatus reported() {
        return source instanceof ReportTimer timer
                        && (last != null || state.status().getsTraffic())
                ? new ReportedStatus(state.status(), last == null ? "" : last.summary(), timer.renewedAtMs())
                : null;
    }

    /** Continues a TTL check of an earlier run of the agent, unless it has a result in this one. */
    void resume(ReportedStatus earlier) {
        if (source instanceof ReportTimer timer && last == null) {
            set(new CheckResult(outcomeOf(earlier.status()), earlier.output()), state.with(earlier.status()));
            timer.resume(earlier.atMs());
            expireIfTtlHasEnded();
        }
    }

    /**
     * Continues a probed check of an earlier run of the agent. It may have failed since it was registered, so its first
     * result takes the place of its initial status.
     */
    void resume() {
        if (source instanceof ProbeSchedule && state.status() != Status.STARTING) {
            state = state.with(Status.STARTING);
            resumed = true;
        }
    }

    /** Continues a probed check with the status that another agent has found, unless results of this one have replaced it. */
    void takeOver(CheckSummary stored) {
        boolean probed = source instanceof ProbeSchedule;
        if (probed && (last == null || state.status() == Status.STARTING)) {
            state = state.with(stored.status());
            for (int counted = 0; last != null && counted < failuresWhileStarting; counted++) {
                state = stateAfter(last.outcome());
            }
        }
        if (probed && status() == Status.PASSING && !stored.output().isEmpty()) {
            passingOutput = stored.output();
        }
    }

    /** Makes a probed check critical with its first failure, also one that has happened already. */
    void endStart() {
        if (source instanceof ProbeSchedule) {
            resumed = true;
            state = state.with(Status.STARTING);
            state = last == null ? state : stateAfter(last.outcome());
        }
    }

    void restartTtl() {
        if (source instanceof ReportTimer timer) {
            timer.renew();
        }
    }

    private void expireIfTtlHasEnded() {
        if (state.status().getsTraffic() && source instanceof ReportTimer timer && timer.remainingMs() <= 0) {
            set(timer.expiry(), state.with(Status.CRITICAL));
        }
    }

    /** Returns the limit for the time that this check may not be healthy; null if it is, or if there is none. */
    @Nullable
    Duration deregisterAfter() {
        if (!failed()) {
            return null;
        }
        // A command that lives has one more TTL to reach an agent that was restarted.
        // A crash is noticed one TTL early, which must not shorten the time in which a new process keeps the overrides.
        return definition.action() instanceof CheckAction.Ttl reports && reports.heartbeat()
                ? reports.ttl().multipliedBy(crashed ? 2 : 1)
                : definition.deregisterAfter();
    }

    private void expired(CheckResult result) {
        apply(result, state.with(Status.CRITICAL));
    }

    /** Whether there has been a conclusive result. */
    boolean conclusive() {
        return last != null;
    }

    /** Whether the results so far allow no traffic. */
    boolean failed() {
        return conclusive() && !state.status().getsTraffic();
    }

    /** Like {@link #failed}, unless the TTL has ended because no agent took the reports. */
    boolean failedByService() {
        return failed() && !awaitsReport;
    }

    Status status() {
        return overdue && state.status() == Status.STARTING ? Status.CRITICAL : state.status();
    }

    /** Returns the target and the output that changed the status; it stays until the next change. */
    String reason() {
        if (crashed) {
            return CRASHED;
        }
        if (reason.isEmpty() && last == null) {
            return "";
        }
        return PlainText.escape(definition.action().publicTarget()) + ": " + (reason.isEmpty() ? "no output" : reason);
    }

    CheckView view() {
        return new CheckView(
                definition.id(),
                new CheckView.Description(
                        PlainText.escape(definition.name()),
                        CheckResult.escapeLines(definition.notes()),
                        PlainText.escape(definition.tag())),
                definition.type(),
                PlainText.escape(definition.action().publicTarget()),
                status(),
                since,
                last == null ? "not checked yet" : last.output(),
                problem);
    }

    CheckSummary summary(boolean withTarget) {
        String name =
                definition.name().isEmpty() && withTarget ? definition.action().publicTarget() : definition.name();
        String output = withTarget ? passingOutput : "";
        return new CheckSummary(id(), PlainText.escape(name), definition.type().text(), status(), output);
    }

    /** @param withOutput false to conceal notes and output */
    NodeState.Check ofNode(boolean withOutput) {
        CheckSummary summary = summary(withOutput);
        String output = status() == Status.PASSING ? passingOutput : reason;
        String notes = withOutput ? CheckResult.escapeLines(definition.notes()) : "";
        return new NodeState.Check(id(), summary.name(), summary.type(), status(), notes, withOutput ? output : "");
    }

    private void handleResult(CheckResult result) {
        if (result.outcome() == Outcome.INCONCLUSIVE) {
            problem = result.summary();
            probes.problems().inconclusive(this, result.summary());
            if (last == null && reason.isEmpty()) {
                reason = result.summary();
                owner.onStatus.run();
            }
            return;
        }
        problem = null;
        probes.problems().resolved(this);
        CheckState next = stateAfter(result.outcome());
        if (next.status() == Status.STARTING) {
            failuresWhileStarting = Math.min(failuresWhileStarting + 1, next.fall());
        }
        apply(result, next);
    }

    private CheckState stateAfter(Outcome outcome) {
        // Exit code 1 and HTTP 429 are how a command and Vault say that they do not have a role.
        boolean fails = outcome == Outcome.WARN
                ? definition.setsTag()
                : outcome == Outcome.REFUSED && !definition.refusedIsCritical();
        // The check of a new instance that begins as critical needs all its passes too.
        boolean onePass = expectsNewProcess() && definition.initialStatus() != Status.CRITICAL;
        boolean hangs = outcome == Outcome.SILENT && HangProbe.appliesTo(definition);
        CheckState next = state.withThresholds(onePass ? 1 : state.rise(), hangs ? 1 : state.fall())
                .after(fails ? Outcome.FAIL : outcome)
                .withThresholds(state.rise(), state.fall());
        if ((resumed || definition.setsTag()) && next.status() == Status.STARTING) {
            return next.with(Status.CRITICAL);
        }
        boolean warns = definition.warnAfter() > 0 && next.consecutive() >= definition.warnAfter();
        return warns && next.status() == Status.PASSING
                ? new CheckState(Status.WARNING, next.consecutive(), next.rise(), next.fall())
                : next;
    }

    private void apply(CheckResult result, CheckState next) {
        Status before = status();
        boolean changed = set(result, next);
        if (!definition.setsTag()) {
            logReason(result, before);
        } else if (status() != before) {
            String verdict = status() == Status.PASSING ? "passes" : "does not pass";
            LOG.info("{} {} for the tag {}: {}", this, verdict, PlainText.escape(definition.tag()), result.summary());
        }
        if (changed) {
            owner.onStatus.run();
        }
    }

    /** Returns whether this is the first result, or the status, the {@link #sign} or {@link #passingOutput} has changed. */
    private boolean set(CheckResult result, CheckState next) {
        Status before = status();
        boolean first = last == null || redefined;
        boolean dropped = dropsRequests();
        redefined = false;
        last = probes.toKeep(result);
        state = next;
        boolean otherSign = noteSign(result.outcome()) || dropped != dropsRequests();
        if (status() != Status.PASSING) {
            passingOutput = "";
        } else if (passingOutput.isEmpty() && result.outcome() == Outcome.PASS) {
            passingOutput = result.summary();
            first |= !passingOutput.isEmpty();
        }
        if (status() != before) {
            since = Instant.ofEpochMilli(loop.currentTimeMillis());
        } else if (!first) {
            return otherSign;
        }
        crashed = false;
        reason = result.summary();
        return true;
    }

    private boolean noteSign(Outcome outcome) {
        Sign before = sign;
        if (outcome == Outcome.REFUSED) {
            sign = Sign.REFUSED;
        } else if (outcome.isHealthy() && state.status().getsTraffic()) {
            sign = Sign.PASSED;
            quickUntilNanos = loop.nanoTime();
        }
        return sign != before;
    }

    /** Logs each failure reason once, so that a check that never passes does not fill the log. */
    private void logReason(CheckResult result, Status before) {
        boolean failed = !result.outcome().isHealthy();
        if (failed && loggedReasons.size() < MAX_LOGGED_REASONS && loggedReasons.add(result.reason())) {
            LOG.warn("{} failed: {}", this, result.summary());
        } else if (!failed && (before == Status.CRITICAL || before == Status.STARTING) && status() != before) {
            loggedReasons.clear();
        }
    }

    /** Returns a description for log lines. */
    @Override
    public String toString() {
        return "check " + definition.action().publicTarget() + " of " + owner.instance();
    }
}
