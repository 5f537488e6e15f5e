package dev.rollcall.agent.store.metrics;

import dev.rollcall.agent.store.port.RequestTimes;
import dev.rollcall.registry.platform.metrics.Histogram;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.storage.apply.CommandKind;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Request durations by type. Thread-safe. */
public final class RequestDurations implements RequestTimes {
    private final Map<String, Histogram> succeeded = new ConcurrentHashMap<>();
    private final Map<String, Histogram> failed = new ConcurrentHashMap<>();
    private final Metrics metrics;
    private final Histogram hashes;
    private final Histogram succeededRanges;
    private final Histogram failedRanges;

    public RequestDurations(Metrics metrics) {
        this.metrics = metrics;
        metrics.histogram(
                "etcd_mvcc_hash_duration_seconds", "Duration of Maintenance.Hash, which is not supported.", 0.01, 15);
        hashes = metrics.histogram(
                "etcd_mvcc_hash_rev_duration_seconds", "Duration of hashing all keys up to a revision.", 0.01, 15);
        succeededRanges = ranges(true);
        failedRanges = ranges(false);
    }

    @Override
    public void range(boolean success, long nanos) {
        (success ? succeededRanges : failedRanges).recordNanos(nanos);
    }

    @Override
    public void hash(long nanos) {
        hashes.recordNanos(nanos);
    }

    @Override
    public void read(boolean transaction, boolean success, long nanos) {
        record(transaction ? "ReadonlyTxn" : "Range", success, nanos);
    }

    @Override
    public void command(CommandKind kind, boolean success, long nanos) {
        if (!kind.reconfigures()) {
            record(AppliedCommands.op(kind), success, nanos);
        }
    }

    private Histogram ranges(boolean success) {
        String[] labels = {"success", Boolean.toString(success)};
        return metrics.histogram("etcd_server_range_duration_seconds", "Duration of range reads.", 0.0001, 20, labels);
    }

    private void record(String type, boolean success, long nanos) {
        (success ? succeeded : failed)
                .computeIfAbsent(type, first -> histogram(first, success))
                .recordNanos(nanos);
    }

    private Histogram histogram(String type, boolean success) {
        String[] labels = {"type", type, "success", Boolean.toString(success)};
        return metrics.histogram(
                "etcd_server_request_duration_seconds", "Time from a request to its response.", 0.001, 14, labels);
    }
}
