package dev.rollcall.agent.store.metrics;

import dev.rollcall.registry.platform.metrics.Counter;
import dev.rollcall.registry.platform.metrics.Gauge;
import dev.rollcall.registry.platform.metrics.Histogram;
import dev.rollcall.registry.platform.metrics.Metrics;
import java.util.function.LongFunction;

/** Metrics of snapshots sent to other members or received from them. Thread-safe. */
final class SnapshotTransfers {
    private final LongFunction<Gauge> inFlight;
    private final LongFunction<Counter> successes;
    private final LongFunction<Counter> failures;
    private final LongFunction<Histogram> durations;

    /**
     * @param direction send or receive
     * @param label name of the label with the id of the other member
     */
    SnapshotTransfers(Metrics metrics, String direction, String label) {
        String name = "etcd_network_snapshot_" + direction;
        String suffix = " (" + direction + ").";
        inFlight = metrics.gauges(name + "_inflights_total", "Snapshots in transfer" + suffix, label);
        successes = metrics.counters(name + "_success", "Snapshots transferred" + suffix, label);
        failures = metrics.counters(name + "_failures", "Failed snapshot transfers" + suffix, label);
        durations = metrics.histograms(
                name + "_total_duration_seconds", "Duration of a snapshot transfer" + suffix, 0.1, 10, label);
    }

    /** Records the start of a transfer. */
    void began(long peer) {
        inFlight.apply(peer).set(1);
    }

    /** Records the end of a transfer. */
    void ended(long peer, boolean complete, long nanos) {
        inFlight.apply(peer).set(0);
        if (complete) {
            successes.apply(peer).increment();
            durations.apply(peer).recordNanos(nanos);
        } else {
            failures.apply(peer).increment();
        }
    }
}
