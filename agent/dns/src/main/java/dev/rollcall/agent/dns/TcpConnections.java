package dev.rollcall.agent.dns;

import io.netty.channel.Channel;
import java.util.LinkedHashSet;
import java.util.Set;

/** Open TCP connections, ordered by last activity. Confined to the event loop, except for {@link #size}. */
final class TcpConnections {
    private final int max;
    private final DnsMetrics metrics;
    private final Set<Channel> byActivity = new LinkedHashSet<>();
    private volatile int size;

    TcpConnections(int max, DnsMetrics metrics) {
        this.max = max;
        this.metrics = metrics;
        metrics.gauge("rollcall_dns_tcp_connections", "Open TCP connections for DNS.", () -> size);
    }

    /** Adds a connection. If there are too many, closes the one that has been idle the longest. */
    void opened(Channel connection) {
        if (byActivity.size() >= max) {
            Channel leastActive = byActivity.iterator().next();
            byActivity.remove(leastActive);
            var unused = leastActive.close();
            evicted();
        }
        byActivity.add(connection);
        size = byActivity.size();
    }

    void active(Channel connection) {
        if (byActivity.remove(connection)) {
            byActivity.add(connection);
        }
    }

    void closed(Channel connection) {
        byActivity.remove(connection);
        size = byActivity.size();
    }

    /** Counts a connection that is closed because it is idle, does not read, or sends invalid messages. */
    void evicted() {
        metrics.evicted.increment();
    }
}
