package dev.rollcall.registry.loop;

import dev.rollcall.common.store.EventLoop;
import dev.rollcall.common.store.Pacing;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * Runs tasks on one Vert.x event loop. State that is only accessed from these tasks needs no lock. {@link #run} and
 * {@link #call} may be called from any thread, the other methods only on the loop.
 */
public final class EventLoopExecutor implements EventLoop {
    private static final long CALL_TIMEOUT_MS = 5_000;

    private final Vertx vertx;
    private final Scheduler scheduler;

    /** Uses the caller's event loop if there is one, otherwise a new one. */
    public EventLoopExecutor(Vertx vertx) {
        this(vertx, new VertxScheduler(vertx, vertx.getOrCreateContext()));
    }

    /** Uses another thread, clock and randomness, for example those of a simulation. */
    public EventLoopExecutor(Vertx vertx, Scheduler scheduler) {
        this.vertx = vertx;
        this.scheduler = scheduler;
    }

    /** Returns the monotonic time. Thread-safe. */
    @Override
    public long nanoTime() {
        return scheduler.nanoTime();
    }

    /** Returns the monotonic time in milliseconds. Thread-safe. */
    public long monotonicMs() {
        return nanoTime() / 1_000_000;
    }

    /** Returns the wall-clock time in milliseconds since 1970. Thread-safe. */
    public long currentTimeMillis() {
        return scheduler.currentTimeMillis();
    }

    /** Returns the source of jitter. Thread-safe. */
    @Override
    public RandomGenerator random() {
        return scheduler.random();
    }

    /** Returns an executor for the context of the calling thread. Thread-safe. */
    public Executor caller() {
        return scheduler.caller();
    }

    /** Returns an executor with the same clock that runs tasks on the caller's event loop. Thread-safe. */
    public EventLoopExecutor onCallersLoop() {
        return scheduler instanceof VertxScheduler ? new EventLoopExecutor(vertx) : this;
    }

    /** Runs a task that may block on a worker. The future may complete on any thread. */
    public <T> Future<T> blocking(Callable<T> task) {
        return scheduler.blocking(task);
    }

    public Vertx vertx() {
        return vertx;
    }

    /** Runs a task on the loop, after all tasks submitted before. */
    @Override
    public void run(Runnable task) {
        scheduler.run(task);
    }

    /**
     * Runs a task on the loop and completes the future on the caller's context. An exception thrown by the task fails
     * the future.
     */
    public <T> Future<T> call(Supplier<Future<T>> task) {
        Promise<T> promise = Promise.promise();
        Executor caller = caller();
        run(() -> callSafely(task).onComplete(result -> caller.execute(() -> promise.handle(result))));
        return promise.future();
    }

    private static <T> Future<T> callSafely(Supplier<Future<T>> task) {
        try {
            return task.get();
        } catch (RuntimeException refused) {
            return Future.failedFuture(refused);
        }
    }

    /** Runs a task on the loop after a delay. Returns the timer id for {@link #cancel}. */
    @Override
    public long after(long delayMs, Runnable task) {
        return scheduler.after(Math.max(1, delayMs), task);
    }

    @Override
    public void cancel(long timerId) {
        scheduler.cancel(timerId);
    }

    /** Like {@link #withTimeout}, with the time that one call of the store may take. */
    public <T> Future<T> timed(Future<T> call) {
        return withTimeout(CALL_TIMEOUT_MS, call);
    }

    /** Like {@link #timed(Future)}, for a call that would have to be repeated after a timeout. */
    public <T> Future<T> timed(Pacing pacing, Future<T> call) {
        return withTimeout(pacing.timeoutMs(CALL_TIMEOUT_MS), call);
    }

    /**
     * Returns a future that completes on this loop with the result of {@code future}, or fails with a {@link
     * TimeoutException} after the timeout. The operation itself is not cancelled, so its outcome is unknown after a
     * timeout.
     */
    public <T> Future<T> withTimeout(long timeoutMs, Future<T> future) {
        Promise<T> promise = Promise.promise();
        await(future.toCompletionStage(), timeoutMs, promise::complete, promise::fail);
        return promise.future();
    }
}
