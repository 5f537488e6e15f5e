package dev.rollcall.registry.core.imports;

import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Runs a task for each key that has changed: for a few keys at a time, never twice at once for one, and again after a failure.
 * Confined to its loop, on which the tasks have to complete.
 */
public final class ReconcileQueue {
    private static final int MAX_RUNNING = 8;
    private static final long RETRY_MS = 2_000;

    private final EventLoop loop;
    private final Function<String, Future<?>> task;
    private final BiConsumer<String, String> outcomes;
    private final Set<String> waiting = new LinkedHashSet<>();
    private final Set<String> running = new HashSet<>();
    private final Set<String> failed = new HashSet<>();

    /** A task has worked with data that is not current. That needs another attempt, and is no problem to report. */
    public static final class Outdated extends RuntimeException {
        public Outdated() {
            super("changed by another writer", null, false, false);
        }
    }

    /** @param outcomes gets the key and the problem of each task; empty after a success */
    public ReconcileQueue(EventLoop loop, Function<String, Future<?>> task, BiConsumer<String, String> outcomes) {
        this.loop = loop;
        this.task = task;
        this.outcomes = outcomes;
    }

    public void add(String key) {
        if (waiting.add(key)) {
            loop.run(this::startNext);
        }
    }

    /** Whether no task runs or waits, except for retries. */
    public boolean isIdle() {
        return waiting.isEmpty() && running.isEmpty();
    }

    private void startNext() {
        if (running.size() < MAX_RUNNING) {
            waiting.stream().filter(key -> !running.contains(key)).findFirst().ifPresent(this::start);
        }
    }

    private void start(String key) {
        waiting.remove(key);
        running.add(key);
        Future.succeededFuture(key).compose(task::apply).onComplete(result -> {
            running.remove(key);
            if (!(result.cause() instanceof Outdated)) {
                outcomes.accept(
                        key, result.failed() ? String.valueOf(result.cause().getMessage()) : "");
            }
            if (result.failed() && failed.add(key)) {
                loop.after(RETRY_MS, () -> {
                    failed.remove(key);
                    add(key);
                });
            }
            loop.run(this::startNext);
        });
    }
}
