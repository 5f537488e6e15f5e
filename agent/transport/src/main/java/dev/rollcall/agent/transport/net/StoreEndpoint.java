package dev.rollcall.agent.transport.net;

import dev.rollcall.agent.transport.channel.GrpcTarget;
import dev.rollcall.client.syntax.Authority;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Client address of a member or of an etcd server.
 *
 * @param tls whether connections use TLS
 */
public record StoreEndpoint(String host, int port, boolean tls) implements GrpcTarget {
    private static final String HTTP = "http://";
    private static final String HTTPS = "https://";

    /** An endpoint without TLS. */
    public StoreEndpoint(String host, int port) {
        this(host, port, false);
    }

    /**
     * Parses {@code host:port}, {@code http://host:port} or {@code https://host:port}; an IPv6 address needs brackets.
     *
     * @throws IllegalArgumentException for any other text; the message is meant for the user
     */
    public static StoreEndpoint parse(String text) {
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
            return new StoreEndpoint(authority.host(), authority.port(), tls);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("endpoint " + text + ": expected host:port, but " + e.getMessage(), e);
        }
    }

    /**
     * Parses a comma-separated list.
     *
     * @throws IllegalArgumentException if the list is empty or an element is invalid
     */
    public static List<StoreEndpoint> parseList(String text) {
        return Arrays.stream(text.split(",", -1)).map(StoreEndpoint::parse).toList();
    }

    /** Whether both have the same host and port. All loopback addresses are the same host. */
    public boolean isSameAs(StoreEndpoint other) {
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

    /** Returns the same address with TLS. */
    public StoreEndpoint withTls() {
        return new StoreEndpoint(host, port, true);
    }
}
