package dev.rollcall.registry.core.imports.sites;

import dev.rollcall.registry.platform.loop.EventLoop;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Limits the rate at which the copies of one site make the store grow. A site may use the writes of half an hour in advance.
 * When half of that is used, each service pauses after a write, in proportion to its size. The pauses grow as the rest
 * shrinks, so that some is left to quiet services however many others flap. Confined to its loop.
 */
final class WriteAllowance {
    private static final long HOUR_MS = 3_600_000;
    private static final long ADVANCE_MS = HOUR_MS / 2;
    private static final long REPORTED_PAUSE_MS = 10_000;
    private static final int MAX_REPORTED = 10;

    private final EventLoop loop;
    private final LongSupplier bytesPerHour;
    private final Consumer<String> onResumed;

    /** The length of each running pause. */
    private final Map<String, Long> pausesMs = new TreeMap<>();
    /** When the rate will have covered all writes so far. */
    private double coveredAtMs;

    WriteAllowance(EventLoop loop, LongSupplier bytesPerHour, Consumer<String> onResumed) {
        this.onResumed = onResumed;
        this.loop = loop;
        this.bytesPerHour = bytesPerHour;
        this.coveredAtMs = (double) loop.monotonicMs();
    }

    /** Whether the site may only delete. */
    boolean isExhausted() {
        return isAheadBy(ADVANCE_MS);
    }

    boolean isPaused(String service) {
        return pausesMs.containsKey(service);
    }

    /** Returns some of the services with a long pause. */
    List<String> slowed() {
        return pausesMs.entrySet().stream()
                .filter(pause -> pause.getValue() >= REPORTED_PAUSE_MS)
                .map(Map.Entry::getKey)
                .limit(MAX_REPORTED)
                .toList();
    }

    void pauseIfLow(String service, long writtenBytes) {
        if (isLow() && writtenBytes > 0) {
            double rest = Math.max(0.001, 1 - (coveredAtMs - (double) loop.monotonicMs()) / ADVANCE_MS);
            long pauseMs = Math.min(ADVANCE_MS, (long) (costMs(writtenBytes) / rest));
            pausesMs.put(service, pauseMs);
            loop.after(pauseMs, () -> {
                pausesMs.remove(service);
                onResumed.accept(service);
            });
        }
    }

    void spend(long bytes) {
        coveredAtMs = Math.max(coveredAtMs, (double) loop.monotonicMs()) + costMs(bytes);
    }

    private double costMs(long bytes) {
        return (double) bytes * HOUR_MS / (double) bytesPerHour.getAsLong();
    }

    private boolean isLow() {
        return isAheadBy(ADVANCE_MS / 2);
    }

    private boolean isAheadBy(long ms) {
        return coveredAtMs > (double) (loop.monotonicMs() + ms);
    }
}
