package dev.rollcall.agent.store.etcd.watch;

import dev.rollcall.storage.mvcc.RevisionEvents;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the watchers that get a {@link RevisionEvents#isLarge large revision} in one step, and finds their events. This
 * limits the work and the memory of a step, whatever the number of watchers. Runs on a worker.
 */
final class LargeRevision {
    private static final int STEP_EVENTS = 32_768;

    private final Map<Watcher, List<WatchedEvent>> chosen = new LinkedHashMap<>();
    private final List<Watcher> postponed = new ArrayList<>();
    /** The one watcher that gets all its events above the limit, so that each step makes progress. */
    private @Nullable Watcher unlimited;

    private int events;

    private LargeRevision() {}

    /** Returns the chosen watchers with their events. The others need another step. */
    static Map<Watcher, List<WatchedEvent>> match(RevisionEvents revision, List<Watcher> watchers) {
        LargeRevision step = new LargeRevision();
        WatcherIndex index = new WatcherIndex();
        for (Watcher watcher : watchers) {
            index.add(watcher);
            step.chosen.put(watcher, new ArrayList<>());
        }
        for (WatchedEvent event : WatchedEvent.of(List.of(revision))) {
            index.forEachOf(event, watcher -> step.add(watcher, event));
            step.postponed.forEach(index::remove);
            step.postponed.clear();
        }
        return step.chosen;
    }

    private void add(Watcher watcher, WatchedEvent event) {
        List<WatchedEvent> own = chosen.get(watcher);
        if (own == null || !watcher.matches(event)) {
            return;
        }
        own.add(event);
        if (watcher != unlimited && ++events > STEP_EVENTS) {
            events -= own.size();
            if (unlimited == null) {
                unlimited = watcher;
            } else {
                chosen.remove(watcher);
                postponed.add(watcher);
            }
        }
    }
}
