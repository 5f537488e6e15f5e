package dev.rollcall.agent.adapters.dns;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.dns.resolve.DnsBalance;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.FreePorts;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.platform.metrics.Metrics;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.io.InputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Forwarding to a slow, failing or spoofed name server, before the endpoint table is available. */
class DnsServerTest {
    private static final int SERVFAIL = 2;
    private static final int TIMEOUT_MS = 20_000;
    /** Query for www.example., type A, with id 0x1234. */
    private static final byte[] QUERY =
            ByteBufUtil.decodeHexDump("123401000001000000000000" + "03777777076578616d706c6500" + "00010001");

    private final Metrics metrics = new Metrics();
    private final DatagramSocket recursor = new DatagramSocket(FreePorts.next(), InetAddress.getLoopbackAddress());
    private final DatagramSocket second = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    private final int port = FreePorts.next();
    private final DnsServer server = new DnsServer(
            new DnsConfig(
                    List.of(new HostPort("127.0.0.1", port)),
                    "rollcall",
                    0,
                    List.of(
                            new HostPort("127.0.0.1", recursor.getLocalPort()),
                            new HostPort("127.0.0.1", second.getLocalPort())),
                    DnsBalance.ROUND_ROBIN,
                    List.of()),
            metrics);

    DnsServerTest() throws IOException {}

    @BeforeEach
    void open() throws Exception {
        recursor.setSoTimeout(TIMEOUT_MS);
        second.setSoTimeout(TIMEOUT_MS);
        Await.value(server.open());
    }

    @AfterEach
    void close() throws Exception {
        recursor.close();
        second.close();
        Await.value(server.close());
    }

    @Test
    void acceptsOnlyMatchingResponses() throws Exception {
        try (DatagramSocket client = new DatagramSocket()) {
            client.setSoTimeout(TIMEOUT_MS);
            client.connect(InetAddress.getLoopbackAddress(), port);
            client.send(new DatagramPacket(QUERY, QUERY.length));
            DatagramPacket received = new DatagramPacket(new byte[512], 512);
            recursor.receive(received);
            byte[] response = Arrays.copyOf(received.getData(), received.getLength());
            response[2] |= (byte) 0x80;
            response[3] = 3;
            respond(recursor, received, changed(response, 0));
            respond(recursor, received, changed(response, 13));
            respond(recursor, received, changed(response, 2));
            respond(recursor, received, response);
            assertReceives(client, response);
        }
    }

    @Test
    @SuppressWarnings("ReferenceEquality")
    void triesNextServerAfterFailure() throws Exception {
        try (DatagramSocket client = new DatagramSocket()) {
            client.setSoTimeout(TIMEOUT_MS);
            client.connect(InetAddress.getLoopbackAddress(), port);
            client.send(new DatagramPacket(QUERY, QUERY.length));
            for (DatagramSocket server : List.of(recursor, second)) {
                DatagramPacket received = new DatagramPacket(new byte[512], 512);
                server.receive(received);
                byte[] response = Arrays.copyOf(received.getData(), received.getLength());
                response[2] |= (byte) 0x80;
                response[3] = (byte) (server == second ? 5 : SERVFAIL);
                respond(server, received, response);
                if (server == second) {
                    assertReceives(client, response);
                }
            }
        }
    }

    /** A query that returns through a forwarding loop is such an equal query. */
    @Test
    void forwardsEqualQueriesOnce() throws Exception {
        byte[] upperCase = QUERY.clone();
        upperCase[13] = 'W';
        byte[] otherName = QUERY.clone();
        otherName[13] = 'x';
        try (DatagramSocket client = new DatagramSocket()) {
            client.setSoTimeout(TIMEOUT_MS);
            client.connect(InetAddress.getLoopbackAddress(), port);
            for (byte[] query : List.of(QUERY, upperCase, otherName)) {
                client.send(new DatagramPacket(query, query.length));
            }
            Await.until("all queries wait", () -> metric("rollcall_dns_forwards_pending") == 3);
            DatagramPacket received = new DatagramPacket(new byte[512], 512);
            DatagramPacket next = new DatagramPacket(new byte[512], 512);
            recursor.receive(received);
            recursor.receive(next);
            assertEquals('x', next.getData()[13]);
            byte[] response = Arrays.copyOf(received.getData(), received.getLength());
            response[2] |= (byte) 0x80;
            respond(recursor, received, response);
            assertReceives(client, response);
            response[13] = 'W';
            assertReceives(client, response);
        }
    }

    /** Consul puts three records into a datagram, and does not mark it as truncated. */
    @Test
    void forwardsTcpAsTcpAlsoWhileAnEqualDatagramWaits() throws Exception {
        InetAddress host = InetAddress.getLoopbackAddress();
        try (ServerSocket upstream = new ServerSocket(recursor.getLocalPort(), 1, host);
                DatagramSocket other = new DatagramSocket()) {
            upstream.setSoTimeout(TIMEOUT_MS);
            other.send(new DatagramPacket(QUERY, QUERY.length, host, port));
            recursor.receive(new DatagramPacket(new byte[512], 512));
            try (Socket client = client();
                    Socket forwarded = upstream.accept()) {
                byte[] response = forwarded.getInputStream().readNBytes(QUERY.length + 2);
                response[4] |= (byte) 0x80;
                response[5] = 3;
                forwarded.getOutputStream().write(response);
                assertEquals(3, client.getInputStream().readNBytes(response.length)[5]);
            }
        }
    }

    @Test
    void forwardsTcpAsUdpToAServerWithoutTcp() throws Exception {
        try (Socket client = client()) {
            DatagramPacket received = new DatagramPacket(new byte[512], 512);
            recursor.receive(received);
            byte[] response = Arrays.copyOf(received.getData(), received.getLength());
            response[2] |= (byte) 0x80;
            response[3] = 3;
            respond(recursor, received, response);
            assertEquals(3, client.getInputStream().readNBytes(response.length + 2)[5]);
        }
    }

    /** Checks that the client receives the response with the id of its own query. */
    private static void assertReceives(DatagramSocket client, byte[] response) throws IOException {
        DatagramPacket packet = new DatagramPacket(new byte[512], 512);
        client.receive(packet);
        response[0] = QUERY[0];
        response[1] = QUERY[1];
        assertArrayEquals(response, Arrays.copyOf(packet.getData(), packet.getLength()));
    }

    private static void respond(DatagramSocket server, DatagramPacket received, byte[] response) throws IOException {
        server.send(new DatagramPacket(response, response.length, received.getSocketAddress()));
    }

    private static byte[] changed(byte[] response, int at) {
        byte[] other = response.clone();
        other[at] ^= (byte) 0x81;
        return other;
    }

    @Test
    void limitsQueriesInFlight() throws Exception {
        List<Socket> clients = new ArrayList<>();
        try {
            clients.add(client());
            Await.until(
                    "16 queries of one connection are forwarded",
                    () -> metric("rollcall_dns_forwards_pending") == TcpHandler.MAX_FORWARDED);
            for (int i = 1; i <= Forwarder.MAX_PENDING / TcpHandler.MAX_FORWARDED; i++) {
                clients.add(client());
            }
            Await.until("some queries are rejected", () -> metric("rollcall_dns_forwards_refused_total") > 0);
            assertTrue(metric("rollcall_dns_forwards_pending") <= Forwarder.MAX_PENDING);
            InputStream in = clients.get(0).getInputStream();
            byte[] response = in.readNBytes(QUERY.length + 2);
            assertEquals(SERVFAIL, response[5] & 0xF);
        } finally {
            for (Socket client : clients) {
                client.close();
            }
        }
    }

    /** Opens a connection and sends more queries than may be in flight. */
    private Socket client() throws IOException {
        Socket client = new Socket(InetAddress.getLoopbackAddress(), port);
        client.setSoTimeout(TIMEOUT_MS);
        byte[] all = new byte[3 * TcpHandler.MAX_FORWARDED * (QUERY.length + 2)];
        for (int at = 0; at < all.length; at += QUERY.length + 2) {
            all[at + 1] = (byte) QUERY.length;
            System.arraycopy(QUERY, 0, all, at + 2, QUERY.length);
        }
        client.getOutputStream().write(all);
        return client;
    }

    private double metric(String name) {
        return metrics.page()
                .lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                .sum();
    }
}
