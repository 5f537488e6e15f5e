package dev.rollcall.agent.member.metrics;

import dev.rollcall.agent.metrics.Histogram;
import dev.rollcall.agent.metrics.Metrics;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Request durations by type. Thread-safe. */
final class RequestDurations {
    private final Map<String, Histogram> succeeded = new ConcurrentHashMap<>();
    private final Map<String, Histogram> failed = new ConcurrentHashMap<>();
    private final Metrics metrics;

    RequestDurations(Metrics metrics) {
        this.metrics = metrics;
    }

    void record(String type, boolean success, long nanos) {
        (success ? succeeded : failed)
                .computeIfAbsent(type, first -> histogram(first, success))
                .recordNanos(nanos);
    }

    private Histogram histogram(String type, boolean success) {
        return metrics.histogram(
                "etcd_server_request_duration_seconds",
                "Time from a request to its response.",
                0.001,
                14,
                "type",
                type,
                "success",
                Boolean.toString(success));
    }
}
