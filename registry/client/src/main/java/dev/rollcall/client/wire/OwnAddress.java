package dev.rollcall.client.wire;

import java.io.IOException;
import java.net.ConnectException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Proxy;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the address of an instance whose agent runs on another host, or outside its container. All methods block.
 *
 * <p>A port can be published on the agent's host, where the address of the container is of no use to other hosts. Another program
 * can have the same port there, so an accepted connection proves nothing. It has to appear among the sockets of this host.
 */
public final class OwnAddress {
    private static final int TIMEOUT_MS = 1_000;
    private static final long POLL_NANOS = 20_000_000;
    private static final int POLLS = 25;
    private static final String ESTABLISHED = "01";
    private static final Pattern ADVERTISED = Pattern.compile("\"Addr\":\"([0-9a-f.:]+)\"");

    private OwnAddress() {}

    /**
     * Returns the address from which this host reaches the agent, or that of the agent's host if it leads to the port. Returns
     * nothing if the agent runs on this host.
     *
     * @throws IOException if the name of the agent does not resolve, or there is no route to it
     * @throws UnknownAddressException if only the agent's host has the port open, and it does not lead to this process
     */
    public static Optional<String> find(HttpAgent agent, int port) throws IOException, UnknownAddressException {
        InetAddress host = InetAddress.getByName(agent.address().host());
        if (isLocal(host)) {
            return Optional.empty();
        }
        InetAddress own;
        try (DatagramSocket route = new DatagramSocket()) {
            route.connect(new InetSocketAddress(host, agent.address().port()));
            own = route.getLocalAddress();
        }
        InetAddress advertised =
                advertised(agent).filter(one -> !one.isLoopbackAddress()).orElse(host);
        boolean listens = accepts(own, port);
        if (!listens && accepts(host, port)) {
            throw new UnknownAddressException(
                    "port " + port + " is open on the agent's host, but not on this one: if it is"
                            + " published for this process, set the address " + textOf(advertised));
        }
        boolean published = listens
                && (leadsHere(host, port)
                        || (!advertised.equals(host) && !isLocal(advertised) && leadsHere(advertised, port)));
        return Optional.of(textOf(published ? advertised : own));
    }

    /** Neither the address of this host nor that of the agent's host is known to be right. */
    public static final class UnknownAddressException extends Exception {
        private static final long serialVersionUID = 1L;

        private UnknownAddressException(String message) {
            super(message);
        }
    }

    private static String textOf(InetAddress address) {
        return address.getHostAddress().replaceFirst("%.*", "");
    }

    private static boolean isLocal(InetAddress host) throws IOException {
        return host.isLoopbackAddress() || host.isAnyLocalAddress() || NetworkInterface.getByInetAddress(host) != null;
    }

    private static Optional<InetAddress> advertised(HttpAgent agent) throws IOException {
        Matcher address = ADVERTISED.matcher(agent.send("GET", "/v1/agent/self", Map.of())
                .handle((response, failure) -> failure == null ? response.text() : "")
                .join());
        return address.find() ? Optional.of(InetAddress.getByName(address.group(1))) : Optional.empty();
    }

    private static boolean accepts(InetAddress host, int port) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(new InetSocketAddress(host, port), TIMEOUT_MS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static boolean leadsHere(InetAddress host, int port) {
        Set<String> before = clientsOf(port);
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(new InetSocketAddress(host, port), TIMEOUT_MS);
            for (int poll = 0; poll < POLLS; poll++) {
                if (!before.containsAll(clientsOf(port))) {
                    return true;
                }
                LockSupport.parkNanos(POLL_NANOS);
            }
            // Only Linux shows its sockets.
            return !Files.exists(Path.of("/proc/net/tcp"));
        } catch (ConnectException refused) {
            return false;
        } catch (IOException dropped) {
            // A container's host can drop a connection that would return to the same container.
            return isGateway(host);
        }
    }

    private static Set<String> clientsOf(int port) {
        return Stream.of("tcp", "tcp6")
                .flatMap(OwnAddress::rows)
                .filter(row -> row[1].endsWith(":%04X".formatted(port)) && row[3].equals(ESTABLISHED))
                .map(row -> row[2])
                .collect(Collectors.toSet());
    }

    private static boolean isGateway(InetAddress host) {
        String hex = "%08X"
                .formatted(ByteBuffer.wrap(host.getAddress())
                        .order(ByteOrder.nativeOrder())
                        .getInt());
        return rows("route").anyMatch(row -> row[2].equals(hex));
    }

    private static Stream<String[]> rows(String table) {
        try {
            return Files.readAllLines(Path.of("/proc/net", table)).stream()
                    .map(line -> line.strip().split("\\s+", -1))
                    .filter(row -> row.length > 3);
        } catch (IOException notLinux) {
            return Stream.empty();
        }
    }
}
