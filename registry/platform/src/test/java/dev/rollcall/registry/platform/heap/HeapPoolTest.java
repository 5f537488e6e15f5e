package dev.rollcall.registry.platform.heap;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.platform.heap.HeapPool.Part;
import org.junit.jupiter.api.Test;

/** The lasting shares of a member fit its heap. */
class HeapPoolTest {
    private static final long MIB = 1 << 20;

    /** 89 MiB is the usable heap of a voter with 256 MiB. */
    @Test
    void sumOfLastingSharesFits() {
        for (long mib = 89; mib <= 16_384; mib++) {
            HeapShares heap = HeapShares.of(mib * MIB);
            long sum = heap.poolBytes() + heap.unpooledBytes() + 2 * heap.minSubscriptionBytes();
            assertTrue(sum < heap.heapBytes(), sum + " of " + heap);
        }
    }

    @Test
    void fullIndexAndFullTableFitTogether() {
        for (long mib = 30; mib <= 16_384; mib++) {
            HeapShares heap = HeapShares.of(mib * MIB);
            HeapPool pool = new HeapPool(heap);
            pool.add(Part.INDEX, () -> heap.heapBytes() / 3 - 1);
            pool.add(Part.TABLE, () -> heap.heapBytes() / 5);
            assertTrue(pool.admitsWrites(), heap::toString);
        }
    }

    @Test
    void subscriptionsAreRefusedFirstAndDiscoveryLast() {
        HeapShares heap = HeapShares.of(96 * MIB);
        HeapPool pool = new HeapPool(heap);
        pool.add(Part.TABLE, () -> heap.poolBytes() - 2 * heap.poolReserveBytes());
        assertTrue(pool.admitsSubscriptions(heap.xdsBytes()), "without a store");

        pool.add(Part.INDEX, () -> 0);
        assertFalse(pool.admitsSubscriptions(heap.xdsBytes()));
        assertTrue(pool.admitsWrites());

        pool.add(Part.INDEX, heap::poolReserveBytes);
        assertFalse(pool.admitsWrites());
        assertTrue(pool.freeBytes() > 0);
        assertTrue(pool.admitsSubscriptions(heap.minSubscriptionBytes()));
    }
}
