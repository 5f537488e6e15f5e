package dev.rollcall.registry.mirror;

import dev.rollcall.net.store.EventLoop;
import dev.rollcall.registry.loop.EventLoopExecutor;
import java.util.random.RandomGenerator;

/** An {@link EventLoopExecutor} as the loop of a mirror or a lease keeper. */
public record RegistryLoop(EventLoopExecutor executor) implements EventLoop {
    @Override
    public void run(Runnable task) {
        executor.run(task);
    }

    @Override
    public long after(long delayMs, Runnable task) {
        return executor.after(delayMs, task);
    }

    @Override
    public void cancel(long timerId) {
        executor.cancel(timerId);
    }

    @Override
    public long nanoTime() {
        return executor.nanoTime();
    }

    @Override
    public RandomGenerator random() {
        return executor.random();
    }
}
