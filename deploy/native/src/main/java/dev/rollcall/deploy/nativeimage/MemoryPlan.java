package dev.rollcall.deploy.nativeimage;

import dev.rollcall.deploy.nativeimage.Invocation.Role;

/**
 * The division of the memory that the process may use. All sizes are in bytes.
 *
 * @param minHeap the size up to which the heap grows without a full collection
 * @param minYoung the young generation at rest
 * @param maxYoung the young generation under load
 * @param direct the limit of direct buffers
 * @param frugal whether the C library returns freed memory at once, and TLS has no pools. For SQLite that costs many system calls
 */
record MemoryPlan(long minHeap, long maxHeap, long minYoung, long maxYoung, long direct, boolean frugal) {
    static final long MIB = 1 << 20;

    private static final long LEAST_OF_CLIENT = 48 * MIB;
    private static final long LEAST_OF_VOTER = 96 * MIB;

    /** Threads, the C heap, and the pages of the executable that a busy agent needs. */
    private static final long FIXED_OF_CLIENT = 16 * MIB;

    private static final long FIXED_OF_VOTER = 32 * MIB;

    /** @throws IllegalArgumentException if an agent cannot run within the limit */
    static MemoryPlan of(Role role, long limit, JavaOptions options) {
        long memory = Math.min(limit, options.size(JavaOptions.MEMORY, 1L << 40));
        boolean voter = role == Role.VOTER || (role == Role.EITHER && memory >= LEAST_OF_VOTER);
        long least = voter ? LEAST_OF_VOTER : LEAST_OF_CLIENT;
        if (role != Role.COMMAND && memory < least && !options.sizes().containsKey(JavaOptions.MAX_HEAP)) {
            throw new IllegalArgumentException("a " + (voter ? "voter" : "client") + " needs " + least / MIB
                    + " MiB of memory, but its limit is " + memory / MIB + " MiB");
        }
        long free = memory - (voter ? FIXED_OF_VOTER : FIXED_OF_CLIENT);
        // The largest heaps hold as much as those that the launcher gives to a JVM.
        long usual = voter
                ? Math.min(memory / 2, 2_736 * MIB)
                : Math.min(free / 3 * 2, Math.max(108 * MIB, Math.min(memory / 6, 344 * MIB)));
        long minHeap = options.size(JavaOptions.MIN_HEAP, 0);
        long heap = options.size(JavaOptions.MAX_HEAP, Math.max(minHeap, role == Role.COMMAND ? memory / 2 : usual));
        long maxYoung =
                Math.min(heap / 2, options.size(JavaOptions.YOUNG, Math.min(heap / 8, (voter ? 64 : 16) * MIB)));
        long minYoung = Math.min(maxYoung, options.size(JavaOptions.YOUNG, (role == Role.COMMAND ? 8 : 1) * MIB));
        // The page caches of SQLite take a fifth of the size of the heap.
        long direct = Math.max(12 * MIB, Math.min(heap, free - heap - (voter ? heap / 5 : 0)));
        boolean frugal = !voter || memory < 1_024 * MIB;
        return new MemoryPlan(
                Math.min(minHeap, heap), heap, minYoung, maxYoung, options.size(JavaOptions.DIRECT, direct), frugal);
    }
}
