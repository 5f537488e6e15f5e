package dev.rollcall.registry.loop;

import dev.rollcall.common.store.EventLoop;
import io.vertx.core.Future;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;

/**
 * The thread, clocks and randomness behind an {@link EventLoopExecutor}. Discovery takes them from nowhere else, so that
 * a simulation can run it from a seed.
 */
public interface Scheduler extends EventLoop {
    /** Runs a task that may block on another thread. */
    <T> Future<T> blocking(Callable<T> task);

    /** Returns an executor for the context of the calling thread. */
    Executor caller();

    /** See {@link System#currentTimeMillis}. */
    long currentTimeMillis();
}
