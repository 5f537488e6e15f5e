package dev.rollcall.agent.testing.bench.load;

import java.util.Map;
import org.HdrHistogram.Histogram;

/**
 * The result of a load.
 *
 * @param errors number of operations that failed with each error
 * @param elapsedNanos from the start to the last response
 * @param latencies of the successful operations, in nanoseconds
 * @param clientCpuNanos processor time of the load generator
 * @param serverCpuUs processor time of the servers, for all operations
 */
public record LoadResult(
        Map<String, Long> errors, long elapsedNanos, Histogram latencies, long clientCpuNanos, double serverCpuUs) {
    private static final double NANOS_PER_MS = 1e6;
    private static final double NANOS_PER_S = 1e9;
    private static final double NANOS_PER_US = 1e3;

    /** Number of operations that succeeded. */
    public long operations() {
        return latencies.getTotalCount();
    }

    /** Successful operations per second. */
    public double throughput() {
        return elapsedNanos == 0 ? 0 : operations() * NANOS_PER_S / elapsedNanos;
    }

    public double meanMs() {
        return operations() == 0 ? 0 : latencies.getMean() / NANOS_PER_MS;
    }

    /** Latency in milliseconds that {@code percent} of the operations did not exceed. */
    public double percentileMs(double percent) {
        return operations() == 0 ? 0 : latencies.getValueAtPercentile(percent) / NANOS_PER_MS;
    }

    public double maxMs() {
        return operations() == 0 ? 0 : latencies.getMaxValue() / NANOS_PER_MS;
    }

    /** Processor time of the load generator per operation, in microseconds. */
    public double clientCpuUs() {
        return operations() == 0 ? 0 : clientCpuNanos / NANOS_PER_US / operations();
    }

    /** Number of operations that failed. */
    public long failed() {
        return errors.values().stream().mapToLong(Long::longValue).sum();
    }
}
