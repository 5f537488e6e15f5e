package dev.rollcall.agent.server.runtime;

import io.vertx.core.Vertx;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Returns memory of a voter to the operating system when a load has ended, that is, after a minute with hardly any
 * garbage collection. Otherwise the heap would keep its size until the next full collection, which an idle agent never
 * needs.
 */
public final class IdleCheck {
    private static final long PERIOD_MS = 1_000;
    private static final long CLIENT_PERIOD_MS = 5_000;
    static final int QUIET_PERIODS = 60;
    /** Most collections in a quiet minute. */
    static final int QUIET_COLLECTIONS = 2;

    private final LongSupplier collections;
    private final Runnable shrink;
    private long collectionsBefore;
    private int quietPeriods;

    /**
     * @param collections number of collections since the start of the process
     * @param shrink called after the first quiet minute
     */
    IdleCheck(LongSupplier collections, Runnable shrink) {
        this.collections = collections;
        this.shrink = shrink;
    }

    public static void start(Vertx vertx) {
        HeapSize heap = HeapSize.ofThisProcess();
        if (heap == null) {
            return;
        }
        heap.leaveSpace();
        IdleCheck idle = new IdleCheck(IdleCheck::collections, heap::shrink);
        vertx.setPeriodic(
                PERIOD_MS,
                id -> vertx.executeBlocking(() -> {
                    heap.leaveSpace();
                    idle.check();
                    return null;
                }));
    }

    /** Returns the memory of a client agent when its table has given up the whole registry. Otherwise its heap hardly grows. */
    public static void startForClient(Vertx vertx, BooleanSupplier holdsAll) {
        AtomicBoolean heldAll = new AtomicBoolean();
        AtomicReference<@Nullable HeapSize> heap = new AtomicReference<>();
        vertx.setPeriodic(CLIENT_PERIOD_MS, id -> {
            boolean all = holdsAll.getAsBoolean();
            if (heldAll.getAndSet(all) && !all) {
                // Not earlier, because the classes for it take memory.
                vertx.executeBlocking(() -> {
                    heap.compareAndSet(null, HeapSize.ofThisProcess());
                    Optional.ofNullable(heap.get()).ifPresent(HeapSize::shrinkClient);
                    return null;
                });
            }
        });
    }

    /** Ends a period. */
    void check() {
        long now = collections.getAsLong();
        if (now - collectionsBefore > QUIET_COLLECTIONS) {
            collectionsBefore = now;
            quietPeriods = 0;
        } else if (++quietPeriods == QUIET_PERIODS) {
            shrink.run();
            collectionsBefore = collections.getAsLong();
        }
    }

    private static long collections() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                .sum();
    }
}
