package dev.rollcall.agent.runtime;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import dev.rollcall.net.platform.Platform;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Size of the heap with the serial collector, which resizes it after each full collection so that a certain share is
 * free. The young generation follows the size of the old one.
 */
final class HeapSize {
    private static final Logger log = LoggerFactory.getLogger(HeapSize.class);
    private static final String FREE_MIN = "MinHeapFreeRatio";
    private static final String FREE_MAX = "MaxHeapFreeRatio";
    /** Most free space in the old generation, unless that is less than {@link #FREE_PERCENT_MIN}. */
    static final long FREE_BYTES = 40L << 20;

    /** A collection of a larger heap could take as long as an election timeout. */
    private static final long SHRINKABLE_BYTES = 512L << 20;

    private static final int FREE_PERCENT_MAX = 75;
    private static final int FREE_PERCENT_MIN = 40;
    private static final int CLIENT_FREE_PERCENT = 20;

    private final HotSpotDiagnosticMXBean vm;
    private final MemoryPoolMXBean old;
    private int freePercentMin;

    private HeapSize(HotSpotDiagnosticMXBean vm, MemoryPoolMXBean old) {
        this.vm = vm;
        this.old = old;
    }

    /** Returns null without a JVM, or if the user has chosen another collector or the share of free space. */
    static @Nullable HeapSize ofThisProcess() {
        if (!Platform.CURRENT.isJvm()) {
            return null;
        }
        HotSpotDiagnosticMXBean vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        if (vm == null
                || vm.getVMOption(FREE_MIN).getOrigin() != VMOption.Origin.DEFAULT
                || vm.getVMOption(FREE_MAX).getOrigin() != VMOption.Origin.DEFAULT) {
            return null;
        }
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getName().equals("Tenured Gen"))
                .findFirst()
                .map(pool -> new HeapSize(vm, pool))
                .orElse(null);
    }

    /** Sets the free space that the next full collection leaves. */
    void leaveSpace() {
        int percent = freePercent(old.getUsage().getUsed());
        if (percent != freePercentMin) {
            setFree(percent, percent + 15);
        }
    }

    /**
     * @param usedBytes old generation in use, as an estimate of the live data after the next full collection. It includes
     *     garbage, so the heap rather becomes too small, which the following collection corrects
     */
    static int freePercent(long usedBytes) {
        long percent = FREE_BYTES * 100 / (usedBytes + FREE_BYTES);
        return (int) Math.max(FREE_PERCENT_MIN, Math.min(percent, FREE_PERCENT_MAX));
    }

    /**
     * Returns free memory to the operating system, unless the heap is large. Stops all threads for about a millisecond
     * per MiB of live data.
     */
    void shrink() {
        long before = Runtime.getRuntime().totalMemory();
        if (before - Runtime.getRuntime().freeMemory() > SHRINKABLE_BYTES) {
            return;
        }
        collect();
        leaveSpace();
        long after = Runtime.getRuntime().totalMemory();
        log.debug("reduced the heap from {} to {} bytes", before, after);
    }

    /**
     * Like {@link #shrink}, for a client agent. Its heap grows again in small steps, because the young generation follows the old
     * one, and all its pages get used.
     */
    void shrinkClient() {
        collect();
        setFree(CLIENT_FREE_PERCENT, CLIENT_FREE_PERCENT + 15);
    }

    private void collect() {
        setFree(0, 10);
        System.gc();
        System.gc(); // also frees what the first one made unreachable
    }

    private void setFree(int percentMin, int percentMax) {
        vm.setVMOption(FREE_MAX, "100"); // the minimum must never exceed it
        vm.setVMOption(FREE_MIN, String.valueOf(percentMin));
        vm.setVMOption(FREE_MAX, String.valueOf(percentMax));
        freePercentMin = percentMin;
    }
}
