package dev.rollcall.registry.local;

import dev.rollcall.registry.loop.Scheduler;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** A loop on the thread of the test, whose clock moves only in {@link #advance}. */
final class ManualScheduler implements Scheduler {
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final Map<Long, Timer> timers = new HashMap<>();
    private long nowMs;
    private long lastId;
    private int blockingTasks;

    private record Timer(long id, long dueMs, Runnable task) {}

    ManualScheduler(long nowMs) {
        this.nowMs = nowMs;
    }

    void runTasks() {
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
        }
    }

    void advance(Duration time) {
        long endMs = nowMs + time.toMillis();
        while (true) {
            runTasks();
            Optional<Timer> next = timers.values().stream()
                    .filter(timer -> timer.dueMs() <= endMs)
                    .min(Comparator.comparingLong(Timer::dueMs).thenComparingLong(Timer::id));
            if (next.isEmpty()) {
                nowMs = endMs;
                return;
            }
            timers.remove(next.get().id());
            nowMs = next.get().dueMs();
            next.get().task().run();
        }
    }

    int blockingTasks() {
        return blockingTasks;
    }

    @Override
    public void run(Runnable task) {
        tasks.add(task);
    }

    @Override
    public long after(long delayMs, Runnable task) {
        lastId++;
        timers.put(lastId, new Timer(lastId, nowMs + delayMs, task));
        return lastId;
    }

    @Override
    public void cancel(long timerId) {
        timers.remove(timerId);
    }

    @Override
    public <T> Future<T> blocking(Callable<T> task) {
        blockingTasks++;
        try {
            return Future.succeededFuture(task.call());
        } catch (Exception e) {
            return Future.failedFuture(e);
        }
    }

    @Override
    public Executor caller() {
        return this::run;
    }

    @Override
    public long nanoTime() {
        return TimeUnit.MILLISECONDS.toNanos(nowMs);
    }

    @Override
    public long currentTimeMillis() {
        return nowMs;
    }

    @Override
    public RandomGenerator random() {
        return () -> 0;
    }
}
