package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.checks.HealthChecks;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Failure;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;

/**
 * Knows whether a critical instance has passed its checks before, and its port has accepted connections ever since. Its record then has
 * {@link Failure#PORT_OPEN}. Confined to its loop.
 *
 * <p>The port is probed only while the instance fails. Once it has closed, only a pass of the checks begins a new watch, because a port
 * that opens again belongs to a new process, which may still be starting.
 */
final class PortWatch {
    private static final long INTERVAL_MS = 2_000;
    private static final long FIRST_RESULT_MS = 20;
    private static final int MAX_SILENT_PROBES = 3;

    private final EventLoop loop;
    private final OwnedInstance.Shared shared;
    private final HealthChecks checks;
    private final Runnable onChange;

    private State state = State.CLOSED;
    /** The number of the current series of probes. The results of earlier ones are ignored. */
    private int series;

    private int silentProbes;
    private long timer = -1;
    private Future<Void> firstResult = Future.succeededFuture();

    private enum State {
        /** The instance has not passed since it started, moved, was drained or closed its port. */
        CLOSED,
        /** The instance gets traffic. */
        PASSED,
        /** The record of an earlier run says that the port is open, and no probe runs yet. */
        INHERITED,
        /** The instance fails, and its port has not responded to a probe yet. */
        UNKNOWN,
        /** The instance fails, and its port accepts connections. */
        OPEN
    }

    /** @param onChange runs when a probe has changed the result of {@link #isOpen} */
    PortWatch(OwnedInstance.Shared shared, HealthChecks checks, Runnable onChange) {
        this.loop = shared.loop();
        this.shared = shared;
        this.checks = checks;
        this.onChange = onChange;
    }

    boolean isOpen() {
        return state == State.OPEN;
    }

    /**
     * Is incomplete from a failure until the first probe has a result, for at most {@link #FIRST_RESULT_MS}. A write that waits for it has
     * the status and the mark together, so a protected instance does not leave the lists in between.
     */
    Future<Void> firstResult() {
        return firstResult;
    }

    /**
     * Follows a change of the status or of the checks.
     *
     * @param known false while checks have no result yet
     */
    void update(HostPort endpoint, Status status, boolean known) {
        if (status == Status.DRAINING || checks.isHeldBack() || checks.foundClosed(endpoint)) {
            end();
        } else if (status.getsTraffic()) {
            boolean awaitsResults = state == State.INHERITED && !known;
            if (!awaitsResults && (state != State.CLOSED || checks.havePassed())) {
                enter(State.PASSED);
            }
        } else if (status == Status.CRITICAL) {
            if (state == State.PASSED || state == State.INHERITED) {
                watch(endpoint, state == State.INHERITED || checks.failWithOpenPort());
            }
        } else if (known) {
            end();
        }
    }

    /** Continues with the record of an earlier run or checker, which had the mark or else had traffic. An {@link #update} has to follow. */
    void takeOver(boolean wasOpen) {
        if (state == State.CLOSED) {
            enter(wasOpen ? State.INHERITED : State.PASSED);
        }
    }

    /** Removes the mark until the checks pass again. */
    void end() {
        enter(State.CLOSED);
    }

    /** Stops the probes. */
    void close() {
        series++;
        loop.cancel(timer);
    }

    private void enter(State next) {
        if (state != next) {
            close();
            state = next;
            silentProbes = 0;
        }
    }

    private void watch(HostPort endpoint, boolean presumedOpen) {
        enter(presumedOpen ? State.OPEN : State.UNKNOWN);
        Future<?> first = probe(endpoint);
        if (!presumedOpen && !first.isComplete()) {
            Promise<Void> ready = Promise.promise();
            firstResult = ready.future();
            loop.withTimeout(FIRST_RESULT_MS, first).onComplete(ignored -> ready.complete());
        }
    }

    private Future<?> probe(HostPort endpoint) {
        int started = series;
        CheckDefinition check =
                CheckDefinition.of(new CheckAction.Tcp(endpoint, null)).build();
        return shared.probes().of(check).run().andThen(result -> {
            if (series == started) {
                timer = loop.after(INTERVAL_MS, () -> {
                    if (series == started) {
                        var unused = probe(endpoint);
                    }
                });
                probed(result.succeeded() ? result.result().outcome() : Outcome.INCONCLUSIVE);
            }
        });
    }

    private void probed(Outcome outcome) {
        boolean wasOpen = isOpen();
        if (outcome == Outcome.PASS) {
            state = State.OPEN;
            silentProbes = 0;
        } else if (outcome == Outcome.REFUSED || (outcome == Outcome.FAIL && ++silentProbes >= MAX_SILENT_PROBES)) {
            end();
        }
        if (isOpen() != wasOpen) {
            onChange.run();
        }
    }
}
