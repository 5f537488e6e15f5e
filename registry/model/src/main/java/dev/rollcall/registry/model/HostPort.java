package dev.rollcall.registry.model;

import static dev.rollcall.registry.model.Validation.checkRange;

import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.syntax.HostNames;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.Optional;

/**
 * A validated host name or IP address and a port.
 *
 * <p>Host names follow what resolvers and etcd accept, which is more than {@link java.net.URI} allows: {@code my_app_1}
 * and {@code 4f5e6d7c8b9a} are valid. Internationalised names are stored in their ASCII form.
 *
 * @param host without brackets, also for IPv6
 * @param port 1 to 65535
 */
public record HostPort(String host, int port) {
    public HostPort {
        host = requireHost("host", host);
        requirePort("port", port);
    }

    /** Parses {@code host:port}, {@code 10.0.0.7:80} or {@code [::1]:80}. */
    public static HostPort parse(String text) {
        try {
            Authority authority = Authority.parse(text).requirePort();
            return new HostPort(authority.host(), authority.port());
        } catch (IllegalArgumentException e) {
            throw new InvalidServiceException("'" + text + "' is not host:port: " + e.getMessage());
        }
    }

    /**
     * Validates a host without brackets and returns it in ASCII.
     *
     * @param what name of the value in the error message
     * @throws InvalidServiceException if it is neither a host name nor an IP address
     */
    public static String requireHost(String what, String host) {
        try {
            return HostNames.require(what, host);
        } catch (IllegalArgumentException invalid) {
            throw new InvalidServiceException(String.valueOf(invalid.getMessage()));
        }
    }

    /** Says why clients cannot use a host that {@link #requireHost} accepts. The text follows the name of an instance. */
    public static Optional<String> problemOf(String host) {
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
        if (host.contains(":") && !NetUtil.isValidIpV6Address(host)) {
            return Optional.of("has the invalid IPv6 address " + host + ": correct it");
        }
        if (literal != null && literal.isAnyLocalAddress()) {
            return Optional.of("has the wildcard address " + host
                    + ", at which clients reach only their own host: set the address of the service's host");
        }
        boolean malformed = literal == null && (host.contains("..") || host.matches("[0-9.]+"));
        return malformed || host.contains("%")
                ? Optional.of("has the address " + host + ", which other hosts cannot resolve: correct the address")
                : Optional.empty();
    }

    static void requirePort(String what, int port) {
        checkRange(what, port, 65_535);
    }

    /** Returns {@code host:port}, with brackets around an IPv6 address. */
    @Override
    public String toString() {
        return new Authority(host, port).toString();
    }
}
