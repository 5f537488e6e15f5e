package dev.rollcall.agent.store.etcd.grpc;

import dev.rollcall.registry.platform.metrics.Counter;
import dev.rollcall.registry.platform.metrics.Histogram;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.storage.api.GrpcStatus;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * etcd's metrics of gRPC calls: those of go-grpc-prometheus for each method, the bytes of all messages, and the client
 * versions. The series of a method are created with its first call, which keeps the page short on agents with few
 * clients.
 */
public final class GrpcMetrics {
    /** Default bounds of Prometheus client libraries; histograms can only be aggregated if their bounds are equal. */
    private static final double[] CALLS = {0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10};

    /** Maximum number and length of client versions with a label of their own, because clients can send any text. */
    private static final int VERSIONS_MAX = 20;

    private static final int VERSION_LENGTH_MAX = 20;

    /** Unary methods that wait for other clients. Their durations would trigger etcd's alert for slow requests. */
    private static final Set<String> WAITING = Set.of("Lock", "Campaign");

    private final Metrics metrics;
    private final Counter receivedBytes;
    private final Counter sentBytes;
    private final Versions unary = new Versions("unary");
    private final Versions streams = new Versions("stream");

    public GrpcMetrics(Metrics metrics) {
        this.metrics = metrics;
        receivedBytes = metrics.counter(
                "etcd_network_client_grpc_received_bytes_total", "Bytes of messages received from gRPC clients.");
        sentBytes =
                metrics.counter("etcd_network_client_grpc_sent_bytes_total", "Bytes of messages sent to gRPC clients.");
    }

    /**
     * The meter of a method.
     *
     * @param type as go-grpc-prometheus names it: unary, server_stream or bidi_stream
     */
    public CallMeter of(String type, String service, String method) {
        return new CallMeter(type, service, method);
    }

    /** Number of calls by the API version of the client. */
    private final class Versions {
        private final String type;
        private final Map<String, Counter> calls = new ConcurrentHashMap<>();

        Versions(String type) {
            this.type = type;
        }

        void count(String version) {
            Counter known = calls.get(version);
            if (known == null) {
                boolean listed = calls.size() < VERSIONS_MAX && version.length() <= VERSION_LENGTH_MAX;
                known = calls.computeIfAbsent(listed ? version : "other", this::counter);
            }
            known.increment();
        }

        private Counter counter(String version) {
            String[] labels = {"type", type, "client_api_version", version};
            return metrics.counter(
                    "etcd_server_client_requests_total", "gRPC calls by API version of the client.", labels);
        }
    }

    /** Counts the calls of one gRPC method. Called on event loops, several times a call: must be cheap and never block. */
    public final class CallMeter {
        private final String[] labels;
        private final Versions versions;
        private final boolean timed;
        private volatile @Nullable Series series;

        private CallMeter(String type, String service, String method) {
            this.labels = new String[] {"grpc_type", type, "grpc_service", service, "grpc_method", method};
            this.versions = "unary".equals(type) ? unary : streams;
            this.timed = !WAITING.contains(method);
        }

        /** A call has begun. */
        public void started(@Nullable CharSequence clientApiVersion) {
            series().started.increment();
            versions.count(clientApiVersion == null ? "unknown" : clientApiVersion.toString());
        }

        /** A request message of so many bytes has arrived. */
        public void received(int bytes) {
            series().received.increment();
            receivedBytes.add(bytes);
        }

        /** A response message of so many bytes was sent. */
        public void sent(int bytes) {
            series().sent.increment();
            sentBytes.add(bytes);
        }

        /** A call has ended with this gRPC status. */
        public void handled(int status, long nanos) {
            Series known = series();
            known.handled[status >= 0 && status < known.handled.length ? status : GrpcStatus.UNKNOWN].increment();
            if (timed) {
                known.seconds.recordNanos(nanos);
            }
        }

        private Series series() {
            Series known = series;
            if (known == null) {
                known = new Series(metrics, labels); // concurrent calls get the same counters
                series = known;
            }
            return known;
        }
    }

    /**
     * Series of one method. All status codes are registered at once, because a rate misses a counter that starts above
     * 0.
     */
    private static final class Series {
        final Counter started;
        final Counter received;
        final Counter sent;
        final Counter[] handled = new Counter[GrpcStatus.CODES];
        final Histogram seconds;

        Series(Metrics metrics, String[] labels) {
            started = metrics.counter("grpc_server_started_total", "gRPC calls started.", labels);
            received = metrics.counter("grpc_server_msg_received_total", "Messages received in gRPC calls.", labels);
            sent = metrics.counter("grpc_server_msg_sent_total", "Messages sent in gRPC calls.", labels);
            for (int code = 0; code < handled.length; code++) {
                String[] withCode = Arrays.copyOf(labels, labels.length + 2);
                withCode[labels.length] = "grpc_code";
                withCode[labels.length + 1] = GrpcStatus.name(code);
                handled[code] =
                        metrics.counter("grpc_server_handled_total", "gRPC calls completed, by status code.", withCode);
            }
            seconds = metrics.histogram("grpc_server_handling_seconds", "Duration of gRPC calls.", CALLS, labels);
        }
    }
}
