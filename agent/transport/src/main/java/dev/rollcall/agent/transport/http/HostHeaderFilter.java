package dev.rollcall.agent.transport.http;

import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.client.syntax.Authority;
import io.netty.util.NetUtil;
import io.vertx.core.http.HttpHeaders;
import io.vertx.ext.web.RoutingContext;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Rejects requests for the store whose {@code Host} header names another host (421), to prevent DNS rebinding: a web
 * page can make its own domain resolve to this agent and then use the API from the browser. It cannot use an IP
 * address, a name of this agent, or a name that only the agent's network resolves ({@link PrivateNames}). Only HTTP/1.x
 * is checked, because browsers use HTTP/2 only over TLS. Browsers always send a {@code Host} header, so requests
 * without one are accepted.
 */
public final class HostHeaderFilter {
    private final Set<String> names = new HashSet<>();
    private final boolean allowAll;

    /** Nearly all requests have the same header. */
    private volatile String lastAllowed = "localhost";

    /** Accepts these names and {@code localhost}; {@code *} stands for any. */
    public HostHeaderFilter(List<String> allowed) {
        allowAll = allowed.contains("*");
        names.add("localhost");
        allowed.forEach(name -> names.add(normalized(name)));
    }

    /** Returns whether a request may go on, and otherwise responds to it. */
    public boolean admits(RoutingContext context) {
        if (accepts(RequestHead.of(context))) {
            return true;
        }
        String advice = "use an IP address of this agent, or add the name to --host-whitelist";
        Problem.send(context, 421, "unknown host name: " + advice);
        return false;
    }

    public boolean accepts(RequestHead request) {
        String header = allowAll || request.isHttp2() ? null : request.header(HttpHeaders.HOST);
        return header == null || accepts(header);
    }

    /** Returns the host of a Host header; empty if the header is invalid. */
    private static String host(String header) {
        try {
            return normalized(Authority.parse(header).host());
        } catch (IllegalArgumentException invalid) {
            return "";
        }
    }

    private boolean accepts(String header) {
        if (header.equals(lastAllowed)) {
            return true;
        }
        String host = host(header);
        boolean address = NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host);
        boolean allowed = address || names.contains(host) || PrivateNames.contains(host);
        if (allowed) {
            lastAllowed = header;
        }
        return allowed;
    }

    private static String normalized(String host) {
        String lower = host.toLowerCase(Locale.ROOT);
        return lower.endsWith(".") ? lower.substring(0, lower.length() - 1) : lower;
    }
}
