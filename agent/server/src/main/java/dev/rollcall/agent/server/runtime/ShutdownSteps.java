package dev.rollcall.agent.server.runtime;

import io.vertx.core.Future;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits for the steps of a shutdown. Each has a deadline that counts from the begin of the shutdown, so their timeouts do not
 * add up. With the default drain delay of 3 s, the last one is within the 10 s that Docker allows.
 */
public final class ShutdownSteps {
    private static final Logger log = LoggerFactory.getLogger(ShutdownSteps.class);
    /** Timeout of a step that does not include the drain delay, even if its deadline is later. */
    private static final long MAX_STEP_MS = 3_000;

    /** The steps in order. */
    public enum Step {
        LEADERSHIP(1_000, "cannot transfer leadership"),
        SERVICES(3_000, "cannot deregister services, which remain registered until their leases expire"),
        HISTORY(3_500, "cannot hand over the history to another agent"),
        CALLS(4_500, "closing connections with calls in flight"),
        PORTS(4_750, "cannot close the client and DNS ports"),
        STORE(6_000, "cannot close the store, which recovers from its log at the next start");

        private final long deadlineMs;
        private final String failure;

        Step(long deadlineMs, String failure) {
            this.deadlineMs = deadlineMs;
            this.failure = failure;
        }

        /** Time for this step if it begins so long after the shutdown. */
        long timeoutMs(long elapsedMs, long drainDelayMs) {
            long left = Math.max(0, deadlineMs + (this == LEADERSHIP ? 0 : drainDelayMs) - elapsedMs);
            return switch (this) {
                case SERVICES, STORE -> left;
                case HISTORY -> Math.min(left, 1_000);
                default -> Math.min(left, MAX_STEP_MS);
            };
        }
    }

    private final long beginNanos = System.nanoTime();
    private final long drainDelayMs;

    /** Begins a shutdown. */
    public ShutdownSteps(Duration drainDelay) {
        this.drainDelayMs = drainDelay.toMillis();
    }

    /** Runs a blocking step on a thread of its own, and waits as {@link #await} does. */
    public void run(Step step, Runnable blocking) {
        CompletableFuture<Void> done =
                CompletableFuture.runAsync(blocking, task -> new Thread(task, "stop-step").start());
        await(step, Future.fromCompletionStage(done));
    }

    /** Waits until the step has ended or its time is up. Logs a failure. */
    public void await(Step step, Future<?> end) {
        long timeoutMs = step.timeoutMs(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beginNanos), drainDelayMs);
        try {
            end.toCompletionStage().toCompletableFuture().get(timeoutMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            log.warn("{}: {}", step.failure, e.getMessage());
        } catch (TimeoutException e) {
            log.warn("{}: timed out after {} ms", step.failure, timeoutMs);
        }
    }
}
