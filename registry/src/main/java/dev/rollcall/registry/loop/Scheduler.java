package dev.rollcall.registry.loop;

import io.vertx.core.Future;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import org.apiguardian.api.API;

/**
 * The thread, clocks and randomness behind an {@link EventLoopExecutor}. Discovery takes them from nowhere else, so that
 * a simulation can run it from a seed.
 */
@API(status = API.Status.INTERNAL)
public interface Scheduler {
    /** Runs a task on the loop, after all tasks submitted before. */
    void run(Runnable task);

    /** Submits a task to the loop after a positive delay. Returns the id for {@link #cancel}. */
    long after(long delayMs, Runnable task);

    void cancel(long timerId);

    /** Runs a task that may block on another thread. */
    <T> Future<T> blocking(Callable<T> task);

    /** Returns an executor for the context of the calling thread. */
    Executor caller();

    /** See {@link System#nanoTime}. */
    long nanoTime();

    /** See {@link System#currentTimeMillis}. */
    long currentTimeMillis();

    RandomGenerator random();
}
