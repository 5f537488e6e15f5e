package dev.rollcall.agent.discovery.catalog;

import com.sun.management.OperatingSystemMXBean;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.registry.platform.runtime.Platform;
import java.lang.management.ManagementFactory;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether there is enough memory for Hazelcast, which uses 95 MiB outside the heap for classes, compiled code
 * and threads. In a small container the kernel would otherwise kill the agent.
 */
final class MemoryCheck {
    /** Required memory outside the heap; an agent without an index uses up to half of it. */
    private static final long REQUIRED_MIB = 256;

    private MemoryCheck() {}

    /** Returns why there can be no index; null if there can. */
    static @Nullable String obstacle() {
        if (!Platform.CURRENT.isJvm()) {
            return "the native executable has no index, so a filter tests each instance";
        }
        if (ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system) {
            return obstacle(
                    system.getTotalMemorySize(), HeapShares.ofThisProcess().heapBytes());
        }
        return null;
    }

    /** @param total memory available to the process, limited by its container */
    static @Nullable String obstacle(long total, long heap) {
        long mib = (total - heap) >> 20;
        return mib >= REQUIRED_MIB
                ? null
                : "an index requires " + REQUIRED_MIB + " MiB of memory outside the heap, available are " + mib;
    }
}
