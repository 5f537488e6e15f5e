package dev.rollcall.common.store;

import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** A thread with its clock, timers and randomness. This package uses no others, so that a simulation can replace them. */
public interface EventLoop {
    /** A timer that is later than this shows a pause of the process. */
    long PAUSE_MS = 500;

    /** Runs a task on the loop, after all tasks submitted before. Thread-safe. */
    void run(Runnable task);

    /** Runs a task on the loop after a delay. Returns the id of the timer. */
    long after(long delayMs, Runnable task);

    /** Cancels a timer. Its task may still run if it is already due. */
    void cancel(long timerId);

    /** Returns the monotonic time. Thread-safe. */
    long nanoTime();

    RandomGenerator random();

    /**
     * Passes the result of a call to exactly one of the consumers, on the loop. A timeout is a failure. If this process was paused when
     * the time ended, a response that has arrived meanwhile still counts.
     */
    default <T> void await(CompletionStage<T> call, long timeoutMs, Consumer<T> result, Consumer<Throwable> failure) {
        AtomicBoolean done = new AtomicBoolean();
        Runnable expire = () -> {
            if (!done.getAndSet(true)) {
                failure.accept(new TimeoutException("no response within " + timeoutMs + " ms"));
            }
        };
        long beganNanos = nanoTime();
        long timer = after(timeoutMs, () -> {
            if (TimeUnit.NANOSECONDS.toMillis(nanoTime() - beganNanos) - timeoutMs > PAUSE_MS) {
                after(PAUSE_MS, expire);
            } else {
                expire.run();
            }
        });
        var unused = call.whenComplete((value, cause) -> run(() -> {
            cancel(timer);
            if (done.getAndSet(true)) {
                return;
            }
            if (cause == null) {
                result.accept(value);
            } else {
                failure.accept(cause);
            }
        }));
    }
}
