package dev.rollcall.agent.client;

import dev.rollcall.agent.base.channel.Target;
import dev.rollcall.agent.base.net.HostAddress;
import dev.rollcall.net.Authority;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Client address of a member or of an etcd server.
 *
 * @param tls whether connections use TLS
 */
public record Endpoint(String host, int port, boolean tls) implements Target {
    private static final String HTTP = "http://";
    private static final String HTTPS = "https://";

    /** An endpoint without TLS. */
    public Endpoint(String host, int port) {
        this(host, port, false);
    }

    /**
     * Parses {@code host:port}, {@code http://host:port} or {@code https://host:port}; an IPv6 address needs brackets.
     *
     * @throws IllegalArgumentException for any other text; the message is meant for the user
     */
    public static Endpoint parse(String text) {
        String rest = text.strip();
        String lower = rest.toLowerCase(Locale.ROOT);
        boolean tls = lower.startsWith(HTTPS);
        if (tls || lower.startsWith(HTTP)) {
            rest = rest.substring((tls ? HTTPS : HTTP).length());
        } else if (lower.contains("://")) {
            throw new IllegalArgumentException("endpoint " + text + ": expected host:port or http://host:port");
        }
        if (rest.endsWith("/")) {
            rest = rest.substring(0, rest.length() - 1);
        }
        try {
            Authority authority = Authority.parse(rest).requirePort();
            return new Endpoint(authority.host(), authority.port(), tls);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("endpoint " + text + ": expected host:port, but " + e.getMessage(), e);
        }
    }

    /**
     * Parses a comma-separated list.
     *
     * @throws IllegalArgumentException if the list is empty or an element is invalid
     */
    public static List<Endpoint> parseList(String text) {
        return Arrays.stream(text.split(",", -1)).map(Endpoint::parse).toList();
    }

    /** Whether both have the same host and port. All loopback addresses are the same host. */
    boolean isSameAs(Endpoint other) {
        return port == other.port
                && (host.equalsIgnoreCase(other.host)
                        || (HostAddress.isLoopback(host) && HostAddress.isLoopback(other.host)));
    }

    /** Host and port, with IPv6 addresses in brackets. */
    @Override
    public String authority() {
        return new Authority(host, port).toString();
    }

    @Override
    public String toString() {
        return (tls ? HTTPS : "") + authority();
    }
}
