package dev.rollcall.registry.mirror;

import dev.rollcall.common.store.EventLoop;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.random.RandomGenerator;

/** An event loop whose time passes only when a test says so. */
final class VirtualLoop implements EventLoop {
    private record Task(long dueMs, long id, Runnable action) {}

    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::dueMs).thenComparingLong(Task::id));
    private final Random random = new Random(1);
    private long nowMs;
    private long lastId;

    void pass(long ms) {
        long endMs = nowMs + ms;
        while (!tasks.isEmpty() && tasks.element().dueMs() <= endMs) {
            Task task = tasks.remove();
            nowMs = Math.max(nowMs, task.dueMs());
            task.action().run();
        }
        nowMs = endMs;
    }

    void pause(long ms) {
        nowMs += ms;
    }

    @Override
    public void run(Runnable task) {
        after(0, task);
    }

    @Override
    public long after(long delayMs, Runnable task) {
        tasks.add(new Task(nowMs + delayMs, ++lastId, task));
        return lastId;
    }

    @Override
    public void cancel(long timerId) {
        tasks.removeIf(task -> task.id() == timerId);
    }

    @Override
    public long nanoTime() {
        return nowMs * 1_000_000;
    }

    @Override
    public RandomGenerator random() {
        return random;
    }
}
