package dev.rollcall.agent.store.consensus;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Collects completions of requests and runs them with one task per event loop. Many responses then cost one wake-up and
 * are flushed together. Not thread-safe.
 */
public final class CompletionBatch {
    private final Map<Executor, List<Runnable>> byLoop = new LinkedHashMap<>();
    private final List<Runnable> direct = new ArrayList<>();

    /** @param loop the caller's event loop, null if it is on another thread */
    public void add(@Nullable Executor loop, Runnable completion) {
        if (loop == null) {
            direct.add(completion);
        } else {
            byLoop.computeIfAbsent(loop, l -> new ArrayList<>()).add(completion);
        }
    }

    /** Posts all collected completions to their event loops. */
    public void flush() {
        if (!byLoop.isEmpty()) {
            byLoop.forEach((loop, completions) -> loop.execute(() -> completions.forEach(Runnable::run)));
            byLoop.clear();
        }
        if (!direct.isEmpty()) {
            List<Runnable> completions = List.copyOf(direct);
            direct.clear();
            completions.forEach(Runnable::run);
        }
    }
}
