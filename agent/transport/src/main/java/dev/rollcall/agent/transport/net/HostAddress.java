package dev.rollcall.agent.transport.net;

import io.netty.util.NetUtil;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the addresses of this host and which of them other hosts can reach. Sends no packets. */
public final class HostAddress {
    /** Any port works: only the route is looked up. */
    private static final int DISCARD_PORT = 9;
    /** An address in TEST-NET-1 (RFC 5737). Only the default route leads there. */
    private static final String TEST_NET_ADDRESS = "192.0.2.1";

    private static final Comparator<String> IPV4_FIRST = Comparator.comparing(address -> address.indexOf(':') >= 0);

    private static final Pattern CONTAINER_BRIDGES = Pattern.compile("(172\\.(1[7-9]|2\\d)|10\\.8[89])(\\.\\d+){2}");

    private HostAddress() {}

    /** Whether an address is in one of the first networks that Docker and Podman create. */
    public static boolean isOfContainerBridge(String address) {
        return CONTAINER_BRIDGES.matcher(address).matches();
    }

    /** Whether a host name or IP literal refers to loopback, e.g. {@code localhost} or {@code 127.0.0.1}. */
    public static boolean isLoopback(String host) {
        String name = host.toLowerCase(Locale.ROOT);
        if (name.equals("localhost") || name.endsWith(".localhost")) {
            return true;
        }
        InetAddress literal = address(host);
        return literal != null && literal.isLoopbackAddress();
    }

    /**
     * The local address on the route to another host. Resolves names, so it may block.
     *
     * @return an IP literal; empty if the name does not resolve, there is no route, or the route stays on the loopback
     *     interface
     */
    public static Optional<String> localAddressFor(String host) {
        InetSocketAddress remote = new InetSocketAddress(host, DISCARD_PORT);
        if (remote.isUnresolved()) {
            return Optional.empty();
        }
        try (DatagramSocket route = new DatagramSocket()) {
            route.connect(remote);
            InetAddress local = route.getLocalAddress();
            return local.isLoopbackAddress() || local.isAnyLocalAddress()
                    ? Optional.empty()
                    : Optional.of(local.getHostAddress());
        } catch (IOException | UncheckedIOException noRoute) {
            return Optional.empty();
        }
    }

    /**
     * Whether a name resolves to loopback although it is not a loopback name, like the host name in Debian's {@code
     * /etc/hosts}. Resolves names, so it may block.
     */
    public static boolean resolvesToLoopback(String host) {
        InetSocketAddress resolved = new InetSocketAddress(host, DISCARD_PORT);
        return !isLoopback(host)
                && !resolved.isUnresolved()
                && resolved.getAddress().isLoopbackAddress();
    }

    /**
     * The address at which other hosts most likely reach this host: that of the default route, else of the first interface
     * that is up. Never blocks.
     *
     * @return an IP literal; empty if there is only loopback
     */
    public static Optional<String> primary() {
        return ofDefaultRoute().or(HostAddress::ofInterfaces);
    }

    /** The local address on the default route; empty if there is none. Never blocks. */
    private static Optional<String> ofDefaultRoute() {
        return localAddressFor(TEST_NET_ADDRESS);
    }

    private static Optional<String> ofInterfaces() {
        try {
            return firstExternal(NetworkInterface.networkInterfaces());
        } catch (SocketException e) {
            return Optional.empty();
        }
    }

    private static Optional<String> firstExternal(Stream<NetworkInterface> interfaces) {
        return interfaces
                .filter(HostAddress::isUpAndExternal)
                .flatMap(NetworkInterface::inetAddresses)
                .filter(address -> !address.isLinkLocalAddress())
                .map(InetAddress::getHostAddress)
                .min(IPV4_FIRST);
    }

    private static boolean isUpAndExternal(NetworkInterface candidate) {
        try {
            return candidate.isUp() && !candidate.isLoopback();
        } catch (SocketException e) {
            return false;
        }
    }

    /** Whether an interface of this host has this IP address; true if the interfaces cannot be read. */
    public static boolean isAssigned(String literal) {
        InetAddress wanted = address(literal);
        try {
            return wanted != null && (wanted.isLoopbackAddress() || NetworkInterface.getByInetAddress(wanted) != null);
        } catch (SocketException e) {
            return true;
        }
    }

    /** Whether this is a specific IP address that no interface of this host has. */
    public static boolean isUnassigned(String literal) {
        InetAddress address = address(literal);
        return address != null && !address.isAnyLocalAddress() && !isAssigned(literal);
    }

    /** Whether this is an IP address other than a wildcard or a loopback address. */
    public static boolean isExternal(String host) {
        InetAddress address = address(host);
        return address != null && !address.isAnyLocalAddress() && !address.isLoopbackAddress();
    }

    /** The {@linkplain #isExternal external} addresses by the name of their interface: sorted, as in RFC 5952, without a zone. */
    public static Map<String, List<String>> byInterface() throws SocketException {
        Map<String, List<String>> interfaces = new TreeMap<>();
        for (NetworkInterface each : NetworkInterface.networkInterfaces().toList()) {
            Stream<String> addresses = each.inetAddresses().map(NetUtil::toAddressString);
            interfaces.put(
                    each.getName(),
                    addresses.filter(HostAddress::isExternal).sorted().toList());
        }
        return interfaces;
    }

    /**
     * Whether a socket can be bound to this IP address. That fails for a new IPv6 address during duplicate address detection, and
     * can succeed for a floating address that no interface has.
     */
    public static boolean canBind(String literal) {
        try (DatagramSocket probe = new DatagramSocket(new InetSocketAddress(literal, 0))) {
            return probe.isBound();
        } catch (SocketException e) {
            return false;
        }
    }

    /** Parses an IP address and drops its zone; null for a host name. */
    public static @Nullable InetAddress address(String literal) {
        byte[] address = NetUtil.createByteArrayFromIpAddressString(literal);
        try {
            return address == null ? null : InetAddress.getByAddress(address);
        } catch (UnknownHostException e) {
            throw new IllegalStateException("unexpected address length: " + address.length + " bytes", e);
        }
    }

    /** Whether a connection comes from the loopback interface or a unix socket. */
    public static boolean isLocal(HttpConnection connection) {
        SocketAddress remote = connection.remoteAddress();
        String host = remote == null ? null : remote.hostAddress();
        if (host == null) {
            return connection.localAddress().isDomainSocket();
        }
        return host.indexOf(':') < 0 ? host.startsWith("127.") : isLoopback(host);
    }
}
