package dev.rollcall.agent.testing.it.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.DnsAgent;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.client.fixture.Await;
import io.netty.buffer.ByteBufUtil;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests DNS clients that send malformed packets, open many connections or never read responses. Other clients must be
 * served, and memory must stay bounded.
 */
@LongTest
class DnsAbuseIT {
    private static final int INSTANCES = 300;
    private static final int PACKETS_IN_10_MS = 100;
    private static final int ROUNDS_MAX = 10_000;
    private static final long GROWTH_MIB_MAX = 80;

    /** A query with EDNS: many.service.rollcall. SRV. */
    private static final byte[] QUERY = ByteBufUtil.decodeHexDump("000001000001000000000001"
            + "046d616e7907736572766963650" + "8726f6c6c63616c6c0000210001" + "00002904d0000000000000");

    @TempDir
    @SuppressWarnings("NullAway.Init")
    static Path directory;

    @SuppressWarnings("NullAway.Init")
    private static DnsAgent agent;

    @BeforeAll
    static void start() throws Exception {
        agent = new DnsAgent(directory, Map.of());
        for (int i = 0; i < INSTANCES; i++) {
            agent.put("many", "many-" + i, "10.1.0." + i % 250, 80 + i);
        }
        Await.until("DNS has all instances", () -> overTcp(QUERY) > 20 * INSTANCES);
    }

    @AfterAll
    static void stop() {
        agent.close();
    }

    @Test
    void survivesRandomPackets() throws Exception {
        flood(2);
    }

    @Test
    void survivesRandomPacketsForAMinute() throws Exception {
        flood(60);
    }

    private static void flood(int seconds) throws Exception {
        AgentMonitor vitals = new AgentMonitor(agent.clientPort());
        Random random = new Random(53);
        long before = vitals.residentMiB();
        int served = 0;
        try (DatagramSocket flooding = new DatagramSocket()) {
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
            for (int round = 1; System.nanoTime() - end < 0 || served == 0; round++) {
                for (int i = 0; i < PACKETS_IN_10_MS; i++) {
                    byte[] packet = malformedPacket(random);
                    flooding.send(new DatagramPacket(
                            packet, packet.length, InetAddress.getLoopbackAddress(), agent.dnsPort()));
                }
                if (round % 10 == 0) {
                    served += overUdp() ? 1 : 0;
                    assertEquals(200, vitals.get("/readyz").statusCode());
                }
                assertTrue(round < ROUNDS_MAX, "other clients are not served");
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
            }
        }
        assertTrue(overTcp(QUERY) > 0);
        assertTrue(
                vitals.residentMiB() - before < GROWTH_MIB_MAX,
                "memory grew from " + before + " to " + vitals.residentMiB() + " MiB");
        assertFalse(agent.process().log().contains(" ERROR "), agent.process().log());
    }

    /** Returns random bytes, a corrupted or truncated query, a compression loop, or an oversized packet. */
    private static byte[] malformedPacket(Random random) {
        switch (random.nextInt(5)) {
            case 0 -> {
                byte[] noise = new byte[random.nextInt(600)];
                random.nextBytes(noise);
                return noise;
            }
            case 1 -> {
                byte[] changed = QUERY.clone();
                for (int i = random.nextInt(6); i >= 0; i--) {
                    changed[random.nextInt(changed.length)] = (byte) random.nextInt();
                }
                return changed;
            }
            case 2 -> {
                return Arrays.copyOf(QUERY, random.nextInt(QUERY.length));
            }
            case 3 -> {
                return ByteBufUtil.decodeHexDump("000001000001000000000001" + "c00c00010001" + "c01200290000");
            }
            default -> {
                byte[] padded = Arrays.copyOf(QUERY, 9_000);
                padded[11] = (byte) random.nextInt();
                return padded;
            }
        }
    }

    @Test
    void closesOldestIdleConnection() throws Exception {
        List<Socket> idle = new ArrayList<>();
        try {
            for (int i = 0; i < 400; i++) {
                idle.add(connect());
            }
            assertTrue(overTcp(QUERY) > 0);
            double open = new AgentMonitor(agent.clientPort()).metric("rollcall_dns_tcp_connections");
            assertTrue(open <= 256, open + " connections");
            // The server has closed the oldest connection.
            assertEquals(-1, idle.get(0).getInputStream().read());
        } finally {
            for (Socket socket : idle) {
                socket.close();
            }
        }
    }

    @Test
    void disconnectsClientThatNeverReads() throws Exception {
        AgentMonitor vitals = new AgentMonitor(agent.clientPort());
        long before = vitals.residentMiB();
        try (Socket client = connect()) {
            OutputStream out = client.getOutputStream();
            byte[] batch = new byte[1_000 * (QUERY.length + 2)];
            for (int i = 0; i < 1_000; i++) {
                batch[i * (QUERY.length + 2) + 1] = (byte) QUERY.length;
                System.arraycopy(QUERY, 0, batch, i * (QUERY.length + 2) + 2, QUERY.length);
            }
            Thread writer = new Thread(() -> {
                try {
                    while (true) {
                        out.write(batch);
                    }
                } catch (IOException closed) {
                    // The server closes the connection.
                }
            });
            writer.start();
            writer.join(TimeUnit.SECONDS.toMillis(60));
            assertFalse(writer.isAlive(), "the connection is still open");
        }
        assertTrue(overTcp(QUERY) > 0);
        assertTrue(vitals.residentMiB() - before < GROWTH_MIB_MAX);
    }

    @Test
    void closesConnectionAfterInvalidMessage() throws Exception {
        for (byte[] message :
                List.of(new byte[5_000], new byte[3], new byte[] {0, 0, (byte) 0x80, 0, 0, 1, 0, 0, 0, 0, 0, 0})) {
            assertEquals(-1, overTcp(message));
        }
    }

    private static Socket connect() throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), agent.dnsPort());
    }

    private static boolean overUdp() throws IOException {
        try (DatagramSocket client = new DatagramSocket()) {
            client.setSoTimeout(2_000);
            client.connect(InetAddress.getLoopbackAddress(), agent.dnsPort());
            client.send(new DatagramPacket(QUERY, QUERY.length));
            DatagramPacket response = new DatagramPacket(new byte[1_232], 1_232);
            client.receive(response);
            return response.getLength() > QUERY.length;
        } catch (SocketTimeoutException lost) {
            return false;
        }
    }

    /** Length of the response; -1 if the connection is closed without a response. */
    private static int overTcp(byte[] message) throws IOException {
        try (Socket socket = connect()) {
            socket.setSoTimeout(20_000);
            byte[] framed = new byte[message.length + 2];
            framed[0] = (byte) (message.length >> 8);
            framed[1] = (byte) message.length;
            System.arraycopy(message, 0, framed, 2, message.length);
            socket.getOutputStream().write(framed);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            int high = in.read();
            return high < 0 ? -1 : in.readNBytes((high << 8) + in.read()).length;
        } catch (SocketException reset) {
            return -1;
        }
    }
}
