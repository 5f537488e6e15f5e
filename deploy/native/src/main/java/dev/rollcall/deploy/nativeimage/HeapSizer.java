package dev.rollcall.deploy.nativeimage;

import dev.rollcall.registry.platform.heap.HeapPool;
import dev.rollcall.registry.platform.heap.PauseLimit;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.concurrent.TimeUnit;
import org.graalvm.nativeimage.RuntimeOptions;

/**
 * Sizes the heap after each collection: small at rest, and with a young generation that grows under load.
 *
 * <p>The collector's adaptive policy begins with 128 MiB and never shrinks an idle heap. The policy {@code BySpaceAndTime} only
 * follows two options, which can change as long as nothing calls {@code VMRuntime.initialize}: it collects when the young
 * generation has {@code MaxNewSize}, and does so completely if the heap has more than {@code MinHeapSize}.
 */
final class HeapSizer {
    /** The young generation doubles if it fills in less time. */
    private static final long BUSY_MS = 250;

    /** A process without a collection for this long is at rest. */
    private static final long QUIET_MS = 5_000;

    /** A timer that is later has waited for a processor. */
    private static final long LATE_MS = 20;

    /** A start needs no collection with this much. */
    private static final long START_YOUNG_BYTES = 8 * MemoryPlan.MIB;

    private static final long MIN_GROWTH_BYTES = 16 << 10;

    /** A larger heap is not collected only to return memory, because requests would notice the pause. */
    private static final long SHRINKABLE_BYTES = 32 * MemoryPlan.MIB;

    private final MemoryPlan plan;
    private final ReferenceQueue<Object> cleared = new ReferenceQueue<>();
    private long youngBytes;
    private long liveBytes;

    private HeapSizer(MemoryPlan plan) {
        this.plan = plan;
        this.youngBytes = Math.max(plan.minYoung(), Math.min(plan.maxYoung(), START_YOUNG_BYTES));
    }

    static void start(MemoryPlan plan) {
        RuntimeOptions.set("MaxHeapSize", plan.maxHeap());
        RuntimeOptions.set("MaxDirectMemorySize", plan.direct());
        RuntimeOptions.set("PercentTimeInIncrementalCollection", 0);
        HeapSizer sizer = new HeapSizer(plan);
        sizer.apply();
        Thread thread = new Thread(sizer::run, "heap-sizer");
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        long seen = 0;
        while (true) {
            long start = System.nanoTime();
            long held = HeapPool.ofThisProcess().usedBytes();
            boolean collected = awaitCollection(youngBytes > youngAtRest() ? QUIET_MS : 0);
            long waitedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
            // On a machine that is short of processors, a process that loads its data allocates as slowly as one at
            // rest.
            boolean loading = HeapPool.ofThisProcess().usedBytes() - held > Math.max(MIN_GROWTH_BYTES, held / 16);
            if (!collected && !loading && !PauseLimit.ofThisProcess().isStarting() && waitedMs < QUIET_MS + LATE_MS) {
                shrink();
            } else if (collected && (waitedMs < BUSY_MS || (loading && youngBytes < START_YOUNG_BYTES))) {
                youngBytes = Math.min(2 * youngBytes, plan.maxYoung());
            }
            if (fullCollections() > seen) {
                seen = fullCollections();
                liveBytes = Runtime.getRuntime().totalMemory()
                        - Runtime.getRuntime().freeMemory();
            }
            apply();
        }
    }

    /** Each collection reads the card table of the whole old generation, so a large one needs rare collections. */
    private long youngAtRest() {
        return Math.max(plan.minYoung(), Math.min(liveBytes / 8, plan.maxYoung()));
    }

    private void shrink() {
        // Decided first, because the next allocation in a smaller young generation would cause a collection of its own.
        boolean collects =
                liveBytes < SHRINKABLE_BYTES && PauseLimit.ofThisProcess().allowsCollection();
        youngBytes = youngAtRest();
        apply();
        if (collects) {
            System.gc();
        }
        Libc.trimHeap(0);
    }

    private void apply() {
        RuntimeOptions.set("MaxNewSize", youngBytes);
        long threshold = 2 * (liveBytes + youngBytes);
        RuntimeOptions.set("MinHeapSize", Math.max(plan.minHeap(), Math.min(threshold, plan.maxHeap())));
    }

    /** @param timeoutMs 0 for none */
    private boolean awaitCollection(long timeoutMs) {
        Reference<Object> garbage = new WeakReference<>(new Object(), cleared);
        try {
            return cleared.remove(timeoutMs) != null;
        } catch (InterruptedException e) {
            throw new IllegalStateException("nothing interrupts this thread", e);
        } finally {
            garbage.clear();
            Reference.reachabilityFence(garbage);
        }
    }

    private static long fullCollections() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .filter(collector -> collector.getName().startsWith("complete"))
                .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                .sum();
    }
}
