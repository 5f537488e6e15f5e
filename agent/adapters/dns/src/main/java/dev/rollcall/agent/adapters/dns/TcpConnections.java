package dev.rollcall.agent.adapters.dns;

import dev.rollcall.registry.platform.metrics.Counter;
import dev.rollcall.registry.platform.metrics.Metrics;
import io.netty.channel.Channel;
import java.util.LinkedHashSet;
import java.util.Set;

/** Open TCP connections, ordered by last activity. Confined to the event loop, except for {@link #size}. */
final class TcpConnections {
    private final int max;
    private final Counter evicted;
    private final Set<Channel> byActivity = new LinkedHashSet<>();
    private volatile int size;

    TcpConnections(int max, Metrics metrics) {
        this.max = max;
        this.evicted = metrics.counter(
                "rollcall_dns_tcp_connections_closed_total",
                "TCP connections for DNS closed because of a limit or a timeout.");
        metrics.gauge("rollcall_dns_tcp_connections", () -> size).help("Open TCP connections for DNS.");
    }

    /** Adds a connection. If there are too many, closes the one that has been idle the longest. */
    void opened(Channel connection) {
        if (byActivity.size() >= max) {
            Channel leastActive = byActivity.iterator().next();
            byActivity.remove(leastActive);
            evict(leastActive);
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

    /** Closes and counts a connection because it is idle, does not read, or sends invalid messages. */
    void evict(Channel connection) {
        evicted.increment();
        var unused = connection.close();
    }
}
