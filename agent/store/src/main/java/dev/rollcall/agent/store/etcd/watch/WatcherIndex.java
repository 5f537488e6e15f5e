package dev.rollcall.agent.store.etcd.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rollcall.registry.platform.heap.ShrinkingSet;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Finds the watchers of a key. Watchers of a single key or of a lease are in hash maps, those of a range in an interval tree. Used
 * on one event loop.
 */
final class WatcherIndex {
    private final Map<ByteString, Set<Watcher>> singleKeys = new HashMap<>();
    private final Map<Long, Set<Watcher>> leases = new HashMap<>();
    private final IntervalTree<Watcher> ranges = new IntervalTree<>();
    private final AtomicInteger size = new AtomicInteger();

    void add(Watcher watcher) {
        boolean added;
        if (watcher.lease != 0) {
            added = addTo(leases, watcher.lease, watcher);
        } else {
            added = watcher.range.single()
                    ? addTo(singleKeys, keyOf(watcher), watcher)
                    : ranges.add(watcher.range, watcher);
        }
        size.addAndGet(added ? 1 : 0);
    }

    void remove(Watcher watcher) {
        boolean removed;
        if (watcher.lease != 0) {
            removed = removeFrom(leases, watcher.lease, watcher);
        } else {
            removed = watcher.range.single()
                    ? removeFrom(singleKeys, keyOf(watcher), watcher)
                    : ranges.remove(watcher.range, watcher);
        }
        size.addAndGet(removed ? -1 : 0);
    }

    private static <K> boolean addTo(Map<K, Set<Watcher>> map, K key, Watcher watcher) {
        return map.computeIfAbsent(key, absent -> new ShrinkingSet<>()).add(watcher);
    }

    private static <K> boolean removeFrom(Map<K, Set<Watcher>> map, K key, Watcher watcher) {
        Set<Watcher> same = map.get(key);
        if (same == null || !same.remove(watcher)) {
            return false;
        }
        if (same.isEmpty()) {
            map.remove(key);
        }
        return true;
    }

    /** Number of watchers. Any thread. */
    int size() {
        return size.get();
    }

    boolean isEmpty() {
        return size.get() == 0;
    }

    /**
     * Calls the consumer with every watcher of the key of the event, or of its leases. The consumer must not change the
     * index.
     */
    void forEachOf(WatchedEvent event, Consumer<Watcher> consumer) {
        byte[] key = event.keyBytes();
        Set<Watcher> sameKey = singleKeys.get(UnsafeByteOperations.unsafeWrap(key));
        if (sameKey != null) {
            sameKey.forEach(consumer);
        }
        ranges.forEachContaining(key, consumer);
        if (!leases.isEmpty()) {
            leases.getOrDefault(event.lease(), Set.of()).forEach(consumer);
            leases.getOrDefault(event.formerLease(), Set.of()).forEach(consumer);
        }
    }

    /** Calls the consumer with every watcher of a range that contains the key. The consumer must not change the index. */
    void forEachRangeWith(byte[] key, Consumer<Watcher> consumer) {
        ranges.forEachContaining(key, consumer);
    }

    /** Returns a copy of all watchers. */
    List<Watcher> all() {
        List<Watcher> all = new ArrayList<>(size.get());
        singleKeys.values().forEach(all::addAll);
        leases.values().forEach(all::addAll);
        all.addAll(ranges.all());
        return all;
    }

    private static ByteString keyOf(Watcher watcher) {
        return ByteString.copyFrom(watcher.range.from());
    }
}
