package dev.rollcall.agent.base.store;

import dev.rollcall.common.store.EventLoop;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;

/** A Vert.x context as the loop of a mirror or a lease keeper. */
public record ContextLoop(Context context) implements EventLoop {
    /** Usable from every thread, unlike a stored {@link ThreadLocalRandom}. */
    private static final RandomGenerator RANDOM =
            () -> ThreadLocalRandom.current().nextLong();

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
        return context.owner().setTimer(delayMs, id -> run(task));
    }

    @Override
    public void cancel(long timerId) {
        context.owner().cancelTimer(timerId);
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
