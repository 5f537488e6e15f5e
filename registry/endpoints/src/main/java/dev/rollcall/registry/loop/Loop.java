package dev.rollcall.registry.loop;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.function.Supplier;

/**
 * Runs tasks on one Vert.x event loop.
 *
 * @deprecated use {@link EventLoopExecutor}
 */
@Deprecated(since = "0.2.0")
public final class Loop {
    private final EventLoopExecutor executor;

    public Loop(Vertx vertx) {
        this.executor = new EventLoopExecutor(vertx);
    }

    /** Returns the executor that runs the tasks. */
    public EventLoopExecutor executor() {
        return executor;
    }

    public Vertx vertx() {
        return executor.vertx();
    }

    public void run(Runnable task) {
        executor.run(task);
    }

    public <T> Future<T> call(Supplier<Future<T>> task) {
        return executor.call(task);
    }

    public long after(long delayMs, Runnable task) {
        return executor.after(delayMs, task);
    }

    public void cancel(long timerId) {
        executor.cancel(timerId);
    }

    /** See {@link EventLoopExecutor#withTimeout}. */
    public <T> Future<T> within(long limitMs, Future<T> future) {
        return executor.withTimeout(limitMs, future);
    }
}
