package dev.rollcall.registry.platform.loop;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;

/** The event loop of a Vert.x context, with the clocks of the system. */
public record VertxEventLoop(Context context) implements EventLoop {
    /** Usable from every thread, unlike a stored {@link ThreadLocalRandom}. */
    private static final RandomGenerator RANDOM =
            () -> ThreadLocalRandom.current().nextLong();

    /** Uses the context of the calling thread if it has one, otherwise a new one. */
    public VertxEventLoop(Vertx vertx) {
        this(vertx.getOrCreateContext());
    }

    /** Passes on the outcome of a future in a later task of a context, whichever thread completes it. */
    public static <T> Future<T> completeOn(Context context, Future<T> future) {
        Promise<T> outcome = Promise.promise();
        future.onComplete(result -> context.runOnContext(v -> outcome.handle(result)));
        return outcome.future();
    }

    @Override
    public void run(Runnable task) {
        context.runOnContext(v -> task.run());
    }

    @Override
    public long after(long delayMs, Runnable task) {
        return vertx().setTimer(Math.max(1, delayMs), id -> run(task));
    }

    @Override
    public void cancel(long timerId) {
        vertx().cancelTimer(timerId);
    }

    @Override
    public <T> Future<T> blocking(Callable<T> task) {
        return vertx().executeBlocking(task);
    }

    @Override
    public EventLoop callersLoop() {
        return new VertxEventLoop(vertx());
    }

    @Override
    public long currentTimeMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public Vertx vertx() {
        return context.owner();
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public RandomGenerator random() {
        return RANDOM;
    }
}
