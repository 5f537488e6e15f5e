package dev.rollcall.registry.check;

import dev.rollcall.registry.loop.EventLoopExecutor;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A timeout that counts only the time in which the event loop ran. An agent that is suspended, collects garbage or gets
 * no CPU time cannot receive a response, and an ordinary timer would blame the service for it.
 *
 * <p>The time is measured in short steps. A late step counts as at most two steps; the rest is stall time. Confined to
 * its loop.
 */
final class StallAwareTimeout<T> {

    private static final int MIN_STEPS = 10;
    private static final long MAX_STEP_MS = 100;

    private final EventLoopExecutor loop;
    private final long timeoutMs;
    private final long stepMs;
    private final Promise<T> outcome = Promise.promise();
    private final long startNanos = System.nanoTime();
    private long lastStepNanos = startNanos;
    private long runningNanos;
    private long timer;

    private StallAwareTimeout(EventLoopExecutor loop, long timeoutMs) {
        this.loop = loop;
        this.timeoutMs = timeoutMs;
        this.stepMs = Math.max(1, Math.min(MAX_STEP_MS, timeoutMs / MIN_STEPS));
    }

    /**
     * Returns a future that completes with the result of {@code future}, or fails with a {@link TimeoutException} once
     * the loop has run for the timeout. A failure after a stall longer than the timeout becomes a {@link
     * LocalFailureException}, because the stall may be the cause.
     */
    static <T> Future<T> of(EventLoopExecutor loop, long timeoutMs, Future<T> future) {
        StallAwareTimeout<T> timeout = new StallAwareTimeout<>(loop, timeoutMs);
        timeout.scheduleStep();
        future.onComplete(result -> loop.run(() -> {
            loop.cancel(timeout.timer);
            if (result.succeeded()) {
                timeout.outcome.tryComplete(result.result());
            } else {
                timeout.fail(result.cause());
            }
        }));
        return timeout.outcome.future();
    }

    private void scheduleStep() {
        timer = loop.after(stepMs, this::step);
    }

    private void step() {
        if (outcome.future().isComplete()) {
            return;
        }
        updateRunningTime();
        if (runningNanos >= TimeUnit.MILLISECONDS.toNanos(timeoutMs)) {
            outcome.tryFail(new TimeoutException("no response within " + timeoutMs + " ms"));
        } else {
            scheduleStep();
        }
    }

    private void updateRunningTime() {
        long nowNanos = System.nanoTime();
        runningNanos += Math.min(nowNanos - lastStepNanos, TimeUnit.MILLISECONDS.toNanos(2 * stepMs));
        lastStepNanos = nowNanos;
    }

    private void fail(Throwable cause) {
        updateRunningTime();
        long stalledMs = TimeUnit.NANOSECONDS.toMillis(lastStepNanos - startNanos - runningNanos);
        String stalled = "the agent was stalled for " + stalledMs + " ms";
        outcome.tryFail(stalledMs > timeoutMs ? new LocalFailureException(stalled).initCause(cause) : cause);
    }
}
