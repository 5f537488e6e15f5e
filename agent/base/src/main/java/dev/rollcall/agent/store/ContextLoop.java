package dev.rollcall.agent.store;

import dev.rollcall.net.store.EventLoop;
import io.vertx.core.Context;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;

/** A Vert.x context as the loop of a mirror or a lease keeper. */
public record ContextLoop(Context context) implements EventLoop {
    /** Usable from every thread, unlike a stored {@link ThreadLocalRandom}. */
    private static final RandomGenerator RANDOM =
            () -> ThreadLocalRandom.current().nextLong();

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
