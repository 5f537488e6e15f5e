package dev.rollcall.agent.server.runtime;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import dev.rollcall.registry.platform.heap.PauseLimit;
import dev.rollcall.registry.platform.runtime.Platform;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.util.concurrent.TimeUnit;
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
    private static final long FREE_BYTES = 40L << 20;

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
    private static int freePercent(long usedBytes) {
        long percent = FREE_BYTES * 100 / (usedBytes + FREE_BYTES);
        return (int) Math.max(FREE_PERCENT_MIN, Math.min(percent, FREE_PERCENT_MAX));
    }

    /** Returns free memory to the operating system, unless the pause would exceed the {@link PauseLimit}. */
    void shrink() {
        collect();
        leaveSpace();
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
        PauseLimit pause = PauseLimit.ofThisProcess();
        long before = Runtime.getRuntime().totalMemory();
        if (!pause.allowsCollection()) {
            log.debug("the heap keeps its {} bytes: a collection could take more than {} ms", before, pause.limitMs());
            return;
        }
        setFree(0, 10);
        long startNanos = System.nanoTime();
        System.gc();
        // The second one frees what the first made unreachable. Peers see both as one pause.
        if (2 * TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) < pause.limitMs()) {
            System.gc();
        }
        long after = Runtime.getRuntime().totalMemory();
        log.debug("reduced the heap from {} to {} bytes", before, after);
    }

    private void setFree(int percentMin, int percentMax) {
        vm.setVMOption(FREE_MAX, "100"); // the minimum must never exceed it
        vm.setVMOption(FREE_MIN, String.valueOf(percentMin));
        vm.setVMOption(FREE_MAX, String.valueOf(percentMax));
        freePercentMin = percentMin;
    }
}
