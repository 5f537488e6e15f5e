package dev.rollcall.agent.adapters.dns;

import dev.rollcall.registry.platform.metrics.Counter;
import dev.rollcall.registry.platform.metrics.Histogram;
import dev.rollcall.registry.platform.metrics.Metrics;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Metrics of the DNS listeners. */
final class DnsMetrics {
    /**
     * Record types with a label of their own. Clients can query any of 65,536 types, so all others share the label
     * "other".
     */
    private static final Set<DnsRecordType> TYPES = Set.of(
            DnsRecordType.A,
            DnsRecordType.AAAA,
            DnsRecordType.SRV,
            DnsRecordType.TXT,
            DnsRecordType.PTR,
            DnsRecordType.SOA,
            DnsRecordType.NS,
            DnsRecordType.CNAME,
            DnsRecordType.ANY);

    private static final int CODES = 1 << 12;

    private final Metrics metrics;
    private final Map<Integer, Counter> queries = new ConcurrentHashMap<>();
    private final Histogram seconds;
    final Counter truncated;
    final Counter dropped;
    final Counter forwardingRefused;

    DnsMetrics(Metrics metrics) {
        this.metrics = metrics;
        seconds = metrics.histogram(
                "rollcall_dns_query_duration_seconds",
                "Histogram of the time from a DNS query to its response.",
                0.000_01,
                18);
        truncated = metrics.counter(
                "rollcall_dns_truncated_total", "Truncated DNS responses, which clients repeat over TCP.");
        dropped = metrics.counter(
                "rollcall_dns_dropped_total",
                "DNS messages without a response: invalid queries, or responses dropped because the socket buffer was full.");
        forwardingRefused = metrics.counter(
                "rollcall_dns_forwards_refused_total",
                "DNS queries for other zones rejected because too many were in flight.");
    }

    void responded(DnsRecordType type, DnsResponseCode code, long nanos) {
        int key = (TYPES.contains(type) ? type.intValue() : 0) * CODES + code.intValue();
        Counter counter = queries.get(key);
        if (counter == null) {
            counter = queries.computeIfAbsent(key, missing -> counter(type, code));
        }
        counter.increment();
        seconds.recordNanos(nanos);
    }

    private Counter counter(DnsRecordType type, DnsResponseCode code) {
        // Netty's text for a code is, for example, NoError(0).
        String name = code.equals(DnsResponseCode.BADVERS_OR_BADSIG)
                ? "BADVERS"
                : code.toString().replaceFirst("\\(.*", "").toUpperCase(Locale.ROOT);
        String typeName = TYPES.contains(type) ? type.name() : "other";
        return metrics.counter(
                "rollcall_dns_queries_total",
                "DNS queries with a response, over UDP, TCP and HTTP, by type and rcode.",
                "type",
                typeName,
                "rcode",
                name);
    }
}
