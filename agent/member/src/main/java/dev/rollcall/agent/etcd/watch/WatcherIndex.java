package dev.rollcall.agent.etcd.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rollcall.net.heap.ShrinkingSet;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Finds the watchers of a key. Watchers of a single key are in a hash map, those of a range in an interval tree. Used
 * on one event loop.
 */
final class WatcherIndex {
    private final Map<ByteString, Set<Watcher>> singleKeys = new HashMap<>();
    private final IntervalTree<Watcher> ranges = new IntervalTree<>();
    private final AtomicInteger size = new AtomicInteger();

    void add(Watcher watcher) {
        boolean added = watcher.range.single()
                ? singleKeys
                        .computeIfAbsent(keyOf(watcher), key -> new ShrinkingSet<>())
                        .add(watcher)
                : ranges.add(watcher.range, watcher);
        size.addAndGet(added ? 1 : 0);
    }

    void remove(Watcher watcher) {
        if (!watcher.range.single()) {
            size.addAndGet(ranges.remove(watcher.range, watcher) ? -1 : 0);
            return;
        }
        Set<Watcher> sameKey = singleKeys.get(keyOf(watcher));
        if (sameKey != null && sameKey.remove(watcher)) {
            size.decrementAndGet();
            if (sameKey.isEmpty()) {
                singleKeys.remove(keyOf(watcher));
            }
        }
    }

    /** Number of watchers. Any thread. */
    int size() {
        return size.get();
    }

    boolean isEmpty() {
        return size.get() == 0;
    }

    /**
     * Calls the consumer with every watcher whose range contains the key of the event. The consumer must not change the
     * index.
     */
    void forEachOf(WatchedEvent event, Consumer<Watcher> consumer) {
        Set<Watcher> sameKey = singleKeys.get(UnsafeByteOperations.unsafeWrap(event.keyBytes()));
        if (sameKey != null) {
            sameKey.forEach(consumer);
        }
        ranges.forEachContaining(event.keyBytes(), consumer);
    }

    /** Returns a copy of all watchers. */
    List<Watcher> all() {
        List<Watcher> all = new ArrayList<>(size.get());
        singleKeys.values().forEach(all::addAll);
        all.addAll(ranges.all());
        return all;
    }

    private static ByteString keyOf(Watcher watcher) {
        return ByteString.copyFrom(watcher.range.from());
    }
}
