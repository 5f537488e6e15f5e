package dev.rollcall.agent.adapters.dns;

import dev.rollcall.agent.adapters.dns.ForwardedQuery.Route;
import dev.rollcall.agent.adapters.dns.resolve.DnsQuery;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Distinguishes a forwarding loop from a slow name server, for the log. A server that has not responded gets a query for
 * a random name below the same name; only a loop returns that query to this agent. Confined to one event loop.
 */
final class LoopProbes {
    private static final Logger LOG = LoggerFactory.getLogger(LoopProbes.class);
    /** A server gets at most one probe in this time. */
    private static final long INTERVAL_SECONDS = 60;

    private static final int MAX_NAME = 254;

    private final Map<InetSocketAddress, String> sent = new HashMap<>();
    /** Servers repeat a query that fails. */
    private String lastLogged = "";

    /** Probes a server that has not responded to a query. */
    void send(Route route, InetSocketAddress server, DnsQuery query) {
        String name = HexFormat.of().toHexDigits(route.random().nextLong()) + "."
                + query.name().replaceFirst("^\\.$", "");
        if (name.length() > MAX_NAME || name.contains("\\") || sent.putIfAbsent(server, name) != null) {
            return;
        }
        var unused = route.loop().schedule(() -> sent.remove(server), INTERVAL_SECONDS, TimeUnit.SECONDS);
        Route once = new Route(route.loop(), route.random(), List.of(server), 1, route.timeoutMs());
        new ForwardedQuery(once, query.withName(name), false, silent -> {}, response -> {}).tryNext();
    }

    /** Whether a query is a probe of this agent. If so, logs the loop. */
    boolean returned(DnsQuery query) {
        if (query.name().equals(lastLogged)) {
            return true;
        }
        for (Map.Entry<InetSocketAddress, String> probe : sent.entrySet()) {
            if (probe.getValue().equals(query.name())) {
                lastLogged = query.name();
                LOG.warn(
                        "DNS forwarding loop: the name server {} sends queries for {} back to this agent; remove it from"
                                + " --dns-recursor, or let it forward only the names of --dns-domain",
                        NetUtil.toSocketAddressString(probe.getKey()),
                        query.name().replaceFirst("^\\w+\\.(?=.)|^\\w+", ""));
                return true;
            }
        }
        return false;
    }
}
