package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.RunningTimeTimer;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.TimeoutException;

/** The timeout of a probe, which does not blame the service for a stall of the agent. */
final class StallAwareTimeout {

    private StallAwareTimeout() {}

    /**
     * Returns a future that completes with the result of {@code future}, or fails with a {@link TimeoutException} once
     * the loop has run for the timeout. A failure after a stall longer than the timeout becomes a {@link
     * LocalFailureException}, because the stall may be the cause.
     */
    static <T> Future<T> of(EventLoop loop, long timeoutMs, Future<T> future) {
        Promise<T> outcome = Promise.promise();
        Runnable expire = () -> outcome.tryFail(new TimeoutException("no response within " + timeoutMs + " ms"));
        RunningTimeTimer timer = RunningTimeTimer.start(loop, timeoutMs, expire);
        future.onComplete(result -> loop.run(() -> {
            timer.cancel();
            long stalledMs = timer.stalledMs();
            if (result.succeeded()) {
                outcome.tryComplete(result.result());
            } else if (stalledMs > timeoutMs) {
                String stalled = "the agent was stalled for " + stalledMs + " ms";
                outcome.tryFail(new LocalFailureException(stalled).initCause(result.cause()));
            } else {
                outcome.tryFail(result.cause());
            }
        }));
        return outcome.future();
    }
}
