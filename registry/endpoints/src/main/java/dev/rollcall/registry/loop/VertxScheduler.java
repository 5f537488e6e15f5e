package dev.rollcall.registry.loop;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;

/** A Vert.x event loop with the clocks of the system. */
record VertxScheduler(Vertx vertx, Context context) implements Scheduler {
    /** Usable from every thread, unlike a stored {@link ThreadLocalRandom}. */
    private static final RandomGenerator RANDOM =
            () -> ThreadLocalRandom.current().nextLong();

    @Override
    public void run(Runnable task) {
        context.runOnContext(ignored -> task.run());
    }

    @Override
    public long after(long delayMs, Runnable task) {
        return vertx.setTimer(delayMs, ignored -> run(task));
    }

    @Override
    public void cancel(long timerId) {
        vertx.cancelTimer(timerId);
    }

    @Override
    public <T> Future<T> blocking(Callable<T> task) {
        return vertx.executeBlocking(task);
    }

    @Override
    public Executor caller() {
        Context caller = vertx.getOrCreateContext();
        return task -> caller.runOnContext(ignored -> task.run());
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long currentTimeMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public RandomGenerator random() {
        return RANDOM;
    }
}
