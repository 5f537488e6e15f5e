package dev.rollcall.registry.platform.heap;

/** Measures the free heap of this process. */
public final class FreeHeap {
    private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();
    /** With less than this, an agent does little else than collect garbage. */
    private static final long MIN_FREE_BYTES = Math.max(4 << 20, HEAP_BYTES / 32);

    private FreeHeap() {}

    /** Whether an agent could still work with this many bytes less. Runs a full collection before it says no. */
    public static boolean has(long bytes) {
        if (spareBytes() < bytes) {
            System.gc();
        }
        return spareBytes() >= bytes;
    }

    private static long spareBytes() {
        Runtime jvm = Runtime.getRuntime();
        return HEAP_BYTES - MIN_FREE_BYTES - (jvm.totalMemory() - jvm.freeMemory());
    }
}
