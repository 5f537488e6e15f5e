package dev.rollcall.registry.platform.loop;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * One thread with its clocks, timers and randomness. State that only its tasks access needs no lock. The registry takes time and
 * randomness from nowhere else, so that a simulation can run it from a seed. Thread-safe.
 */
public interface EventLoop {
    /** A timer that is later than this shows a pause of the process. */
    long PAUSE_MS = 500;

    /** The time that one call of the store may take. */
    long CALL_TIMEOUT_MS = 5_000;

    /** Runs a task on the loop, after all tasks submitted before. */
    void run(Runnable task);

    /** Runs a task on the loop after a delay of at least 1 ms. Returns the id of the timer. */
    long after(long delayMs, Runnable task);

    /** Cancels a timer. Its task may still run if it is already due. */
    void cancel(long timerId);

    /** Runs a task that may block on a worker. The future may complete on any thread. */
    <T> Future<T> blocking(Callable<T> task);

    /** Returns the loop of the calling thread, with the same clocks. */
    EventLoop callersLoop();

    /** Returns the monotonic time. */
    long nanoTime();

    /** Returns the wall-clock time in milliseconds since 1970. */
    long currentTimeMillis();

    /** Returns the source of jitter. */
    RandomGenerator random();

    /** Returns a random delay below a limit, or 0 without one. */
    default long within(long limitMs) {
        return limitMs == 0 ? 0 : random().nextLong(limitMs);
    }

    /** Returns the Vert.x instance that opens connections and starts processes. */
    Vertx vertx();

    /** Returns the monotonic time in milliseconds. */
    default long monotonicMs() {
        return nanoTime() / 1_000_000;
    }

    /** Runs a task on the loop, and completes the future on the caller's loop. An exception from the task fails the future. */
    default <T> Future<T> call(Supplier<Future<T>> task) {
        Promise<T> promise = Promise.promise();
        EventLoop caller = callersLoop();
        run(() -> callSafely(task).onComplete(result -> caller.run(() -> promise.handle(result))));
        return promise.future();
    }

    private static <T> Future<T> callSafely(Supplier<Future<T>> task) {
        try {
            return task.get();
        } catch (RuntimeException refused) {
            return Future.failedFuture(refused);
        }
    }

    /** Like {@link #withTimeout}, with {@link #CALL_TIMEOUT_MS}. */
    default <T> Future<T> timed(Future<T> call) {
        return withTimeout(CALL_TIMEOUT_MS, call);
    }

    /**
     * Returns a future that completes on this loop with the result of a call, or fails with a {@link TimeoutException}. The call is
     * not cancelled, so its outcome is unknown after a timeout. If this process was paused when the time ended, a response that has
     * arrived meanwhile still counts.
     */
    default <T> Future<T> withTimeout(long timeoutMs, Future<T> call) {
        Promise<T> outcome = Promise.promise();
        Runnable expire = () -> outcome.tryFail(new TimeoutException("no response within " + timeoutMs + " ms"));
        long beganNanos = nanoTime();
        long timer = after(timeoutMs, () -> {
            if (TimeUnit.NANOSECONDS.toMillis(nanoTime() - beganNanos) - timeoutMs > PAUSE_MS) {
                after(PAUSE_MS, expire);
            } else {
                expire.run();
            }
        });
        call.onComplete(result -> run(() -> {
            cancel(timer);
            if (!outcome.future().isComplete()) {
                outcome.handle(result);
            }
        }));
        return outcome.future();
    }
}
