package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.random.RandomGenerator;

/** The event loop of one run of an agent, which can be paused and killed. Clocks keep running during a pause. */
final class SimulatedProcess implements EventLoop {
    private static final long FIRST_DAY_MS = 1_800_000_000_000L;

    private final Vertx vertx;
    private final Events events;
    private final SplittableRandom random;
    private final Runnable afterTask;
    private final long nanoOffset;
    private final Set<Long> timers = new HashSet<>();
    private final List<Runnable> heldBack = new ArrayList<>();
    private long lastTimer;
    private boolean paused;
    private boolean killed;

    SimulatedProcess(Vertx vertx, Events events, SplittableRandom random, Runnable afterTask) {
        this.vertx = vertx;
        this.events = events;
        this.random = random;
        this.afterTask = afterTask;
        this.nanoOffset = random.nextLong(-1L << 50, 1L << 50);
    }

    boolean isPaused() {
        return paused;
    }

    boolean isKilled() {
        return killed;
    }

    void pause() {
        paused = true;
    }

    void resume() {
        paused = false;
        // At once, because a task that is due now must not overtake them.
        List<Runnable> held = List.copyOf(heldBack);
        heldBack.clear();
        held.forEach(this::execute);
    }

    void kill() {
        killed = true;
    }

    /** Runs a task after a delay that may be 0, or when the pause ends. */
    void deliver(long delayMs, Runnable task) {
        events.after(delayMs, () -> {
            if (paused) {
                heldBack.add(task);
            } else {
                execute(task);
            }
        });
    }

    private void execute(Runnable task) {
        if (!killed) {
            task.run();
            afterTask.run();
        }
    }

    @Override
    public void run(Runnable task) {
        deliver(0, task);
    }

    @Override
    public long after(long delayMs, Runnable task) {
        long id = ++lastTimer;
        timers.add(id);
        deliver(Math.max(1, delayMs), () -> {
            // As on Vert.x, a timer that has fired cannot be cancelled while its task waits for the loop.
            if (timers.remove(id)) {
                run(task);
            }
        });
        return id;
    }

    @Override
    public void cancel(long timerId) {
        timers.remove(timerId);
    }

    @Override
    public <T> Future<T> blocking(Callable<T> task) {
        Promise<T> done = Promise.promise();
        deliver(random.nextLong(1, 30), () -> {
            T result;
            try {
                result = task.call();
            } catch (Exception e) {
                throw new AssertionError("a blocking task failed", e);
            }
            deliver(random.nextLong(5), () -> done.complete(result));
        });
        return done.future();
    }

    @Override
    public EventLoop callersLoop() {
        return this;
    }

    @Override
    public Vertx vertx() {
        return vertx;
    }

    @Override
    public long nanoTime() {
        return nanoOffset + events.nowMs() * 1_000_000;
    }

    @Override
    public long currentTimeMillis() {
        return FIRST_DAY_MS + events.nowMs();
    }

    @Override
    public RandomGenerator random() {
        return random;
    }
}
