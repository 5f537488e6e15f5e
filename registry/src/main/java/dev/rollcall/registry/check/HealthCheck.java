package dev.rollcall.registry.check;

import dev.rollcall.registry.check.CheckResult.Outcome;
import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckSummary;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One health check with its status. The definition can change while it runs. Confined to its loop. */
final class HealthCheck {
    private static final Logger LOG = LoggerFactory.getLogger(HealthCheck.class);
    /** Maximum number of distinct failure reasons logged until the check passes again. */
    private static final int MAX_LOGGED_REASONS = 5;

    private final EventLoopExecutor loop;
    private final Probes probes;
    private final Runnable onStatus;
    private final Set<String> loggedReasons = new HashSet<>();
    private String instance;
    private CheckDefinition definition;
    private ResultSource source;
    private CheckState state;
    private Instant since;
    private String output = "not checked yet";
    /** Output of the probe or report that changed the status. */
    private String reason = "";

    private @Nullable String problem;
    private boolean conclusive;

    /**
     * @param instance service and id of the checked instance, for log lines
     * @param initial status before the first result
     * @param onStatus runs on the loop after the first conclusive result and after each status change
     */
    HealthCheck(
            EventLoopExecutor loop,
            Probes probes,
            String instance,
            CheckDefinition definition,
            Status initial,
            Runnable onStatus) {
        this.loop = loop;
        this.since = Instant.ofEpochMilli(loop.currentTimeMillis());
        this.probes = probes;
        this.instance = instance;
        this.definition = definition;
        this.onStatus = onStatus;
        this.state = CheckState.initial(definition.rise(), definition.fall()).with(initial);
        this.source = sourceOf(definition);
    }

    private ResultSource sourceOf(CheckDefinition check) {
        return check.action() instanceof CheckAction.Ttl reports
                ? new ReportTimer(loop, reports.ttl(), this::expired)
                : new ProbeSchedule(loop, probes.of(check), check.interval().toMillis(), this::handleResult);
    }

    void start() {
        source.start();
    }

    void stop() {
        source.stop();
        probes.problems().resolved(this);
    }

    String id() {
        return definition.id();
    }

    /** Changes the definition of a running check; the status stays until the next results. */
    void change(String newInstance, CheckDefinition newDefinition) {
        instance = newInstance;
        CheckDefinition before = definition;
        definition = newDefinition;
        state = state.withThresholds(newDefinition.rise(), newDefinition.fall());
        if (!before.action().equals(newDefinition.action())
                || !before.interval().equals(newDefinition.interval())
                || !before.timeout().equals(newDefinition.timeout())) {
            source.stop();
            source = sourceOf(newDefinition);
            source.start();
        }
    }

    /**
     * Sets the status that the service reports.
     *
     * @throws InvalidServiceException if this is not a TTL check
     */
    void report(Status status, String text) {
        if (!(source instanceof ReportTimer timer)) {
            throw new InvalidServiceException("check " + id() + " of " + instance + " is run by the agent ("
                    + definition.type().text() + "): only ttl checks accept reports");
        }
        timer.start();
        Outcome outcome = switch (status) {
            case PASSING -> Outcome.PASS;
            case WARNING -> Outcome.WARN;
            case CRITICAL -> Outcome.FAIL;
            case STARTING, DRAINING, SUSPECT ->
                throw new InvalidServiceException(
                        "a check cannot be reported as " + status.text() + ": use passing, warning or critical");
        };
        apply(new CheckResult(outcome, text), state.with(status));
    }

    /** Continues with the status before a restart of the agent, if the service reports it and has not done so yet. */
    void restore(Status status) {
        if (source instanceof ReportTimer && !conclusive && status != Status.STARTING) {
            conclusive = true;
            state = state.with(status);
            output = "as before the restart of the agent";
        }
    }

    /** Returns the limit for the time that this check may not be healthy; null if it is, or if there is none. */
    @Nullable
    Duration deregisterAfter() {
        return conclusive && !state.status().getsTraffic() ? definition.deregisterAfter() : null;
    }

    private void expired(CheckResult result) {
        apply(result, state.with(Status.CRITICAL));
    }

    /** Whether there has been a conclusive result. */
    boolean conclusive() {
        return conclusive;
    }

    Status status() {
        return state.status();
    }

    /** Returns the target and the output that changed the status; it stays until the next change. */
    String reason() {
        return reason;
    }

    CheckView view() {
        return new CheckView(
                definition.id(),
                new CheckView.Description(definition.name(), definition.notes()),
                definition.type(),
                definition.target(),
                new CheckView.Timing(definition.interval(), definition.timeout()),
                state.status(),
                since,
                output,
                problem);
    }

    CheckSummary summary() {
        String name = definition.name().isEmpty() ? definition.target() : definition.name();
        return new CheckSummary(definition.id(), name, definition.type().text(), state.status());
    }

    private void handleResult(CheckResult result) {
        if (result.outcome() == Outcome.INCONCLUSIVE) {
            problem = result.summary();
            probes.problems().inconclusive(this, result.summary());
            return;
        }
        problem = null;
        probes.problems().resolved(this);
        apply(result, state.after(result.outcome()));
    }

    private void apply(CheckResult result, CheckState next) {
        Status before = state.status();
        boolean first = !conclusive;
        conclusive = true;
        state = next;
        output = result.output();
        logReason(result, before);
        if (state.status() != before) {
            since = Instant.ofEpochMilli(loop.currentTimeMillis());
            reason = definition.target() + ": " + result.summary();
        }
        if (first || state.status() != before) {
            onStatus.run();
        }
    }

    /** Logs each failure reason once, so that a check that never passes does not fill the log. */
    private void logReason(CheckResult result, Status before) {
        boolean failed = result.outcome() == Outcome.FAIL || result.outcome() == Outcome.REFUSED;
        if (failed && loggedReasons.size() < MAX_LOGGED_REASONS && loggedReasons.add(result.reason())) {
            LOG.warn("{} failed: {}", this, result.summary());
        } else if (!failed && (before == Status.CRITICAL || before == Status.STARTING) && state.status() != before) {
            loggedReasons.clear();
        }
    }

    /** Returns a description for log lines. */
    @Override
    public String toString() {
        return "check " + definition.target() + " of " + instance;
    }
}
