package dev.rollcall.agent.testing.bench.load;

import io.netty.channel.EventLoop;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import org.HdrHistogram.Histogram;

/** One run of a load: numbers its operations, waits until they are complete, and sums up what the event loops recorded. */
final class LoadRun {
    /** No operation is left. */
    static final long NONE = -1;

    private static final int POLL_MS = 10;
    private static final int STALL_S = 30;
    private static final double NANOS_PER_S = 1e9;

    private final double nanosPerOperation;
    private final AtomicInteger clients;
    private final AtomicLong taken = new AtomicLong();
    private final AtomicLong completed = new AtomicLong();
    private final Map<EventLoop, LatencyRecorder> recorders = new ConcurrentHashMap<>();
    private final long cpuAtStart;
    private final DoubleSupplier serverCpuUs;
    private final double serverCpuAtStart;
    private final long startNanos;
    private volatile long total;
    private volatile boolean stopped;

    /**
     * @param clients each calls {@link #leave} once
     * @param total operations
     * @param ratePerSecond 0: no limit
     */
    LoadRun(int clients, long total, double ratePerSecond, DoubleSupplier serverCpuUs) {
        this.clients = new AtomicInteger(clients);
        this.total = total;
        this.nanosPerOperation = ratePerSecond > 0 ? NANOS_PER_S / ratePerSecond : 0;
        this.serverCpuUs = serverCpuUs;
        this.serverCpuAtStart = serverCpuUs.getAsDouble();
        this.cpuAtStart = processCpuNanos();
        this.startNanos = System.nanoTime();
    }

    /** Returns the number of the next operation, from 0, or {@link #NONE}. */
    long take() {
        if (stopped) {
            return NONE;
        }
        long number = taken.getAndIncrement();
        return number < total ? number : NONE;
    }

    /** When an operation is due at a fixed rate; else now. */
    long dueNanos(long number) {
        return nanosPerOperation == 0 ? System.nanoTime() : startNanos + (long) (number * nanosPerOperation);
    }

    LatencyRecorder recorder(EventLoop eventLoop) {
        return recorders.computeIfAbsent(eventLoop, key -> new LatencyRecorder());
    }

    /** Counts an operation as complete. */
    void complete() {
        completed.incrementAndGet();
    }

    long completed() {
        return completed.get();
    }

    /** A client has finished. */
    void leave() {
        clients.decrementAndGet();
    }

    /** Starts no more operations; those in flight still complete. */
    void stop() {
        stopped = true;
        total = taken.get();
    }

    /** Waits until all clients have finished, or until no operation has completed for 30 s. */
    void await(ProgressListener progress) throws InterruptedException {
        await(() -> clients.get() == 0, progress);
    }

    /** Waits until so many operations are complete, or until none has completed for 30 s. */
    void await(long count, ProgressListener progress) throws InterruptedException {
        await(() -> completed.get() >= count, progress);
    }

    private void await(BooleanSupplier finished, ProgressListener progress) throws InterruptedException {
        long last = -1;
        long lastNanos = System.nanoTime();
        while (!finished.getAsBoolean()) {
            long now = completed.get();
            if (now != last) {
                last = now;
                lastNanos = System.nanoTime();
            } else if (System.nanoTime() - lastNanos > TimeUnit.SECONDS.toNanos(STALL_S) + nanosPerOperation) {
                stopped = true;
                return;
            }
            progress.update(now, total);
            TimeUnit.MILLISECONDS.sleep(POLL_MS);
        }
        progress.update(completed.get(), total);
    }

    /** Sums up the recorders. Called when the event loops record nothing more. */
    LoadResult result() {
        Histogram latencies = new Histogram(3);
        Map<String, Long> errors = new HashMap<>();
        long lastNanos = startNanos;
        for (LatencyRecorder recorder : recorders.values()) {
            latencies.add(recorder.latencies());
            recorder.errors().forEach((error, count) -> errors.merge(error, count, Long::sum));
            lastNanos = Math.max(lastNanos, recorder.lastNanos());
        }
        long failed = errors.values().stream().mapToLong(Long::longValue).sum();
        long missing = total - latencies.getTotalCount() - failed;
        if (missing > 0) {
            errors.put(
                    clients.get() > 0 ? "no response within " + STALL_S + " s" : "not sent: connection lost", missing);
        }
        long cpuNanos = processCpuNanos() - cpuAtStart;
        double serverUs = serverCpuUs.getAsDouble() - serverCpuAtStart;
        return new LoadResult(Map.copyOf(errors), lastNanos - startNanos, latencies, cpuNanos, serverUs);
    }

    private static long processCpuNanos() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof com.sun.management.OperatingSystemMXBean system
                ? system.getProcessCpuTime()
                : 0;
    }
}
