package dev.rollcall.agent.transport.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;

class UpgradeFilterTest {
    private static final String COMPLETE = "Connection: Upgrade, HTTP2-Settings\r\nHTTP2-Settings: ";

    @Test
    void servesRequestWhoseUpgradeIsNotPossible() throws IOException {
        Map<String, Integer> statuses = Map.of(
                "Connection: Upgrade",
                200,
                "Accept: */*",
                200,
                "Connection: Upgrade, HTTP2-Settings",
                200,
                COMPLETE + "!",
                200,
                COMPLETE + "AAIAAAAH",
                200, // ENABLE_PUSH is 7
                COMPLETE + "AAMAAABk\r\nContent-Length: 5",
                200,
                COMPLETE + "AAMAAABk\r\nX-Forwarded-For: 10.0.0.1",
                200,
                COMPLETE + "AAMAAABk",
                101);
        try (TestServer server = new TestServer()) {
            int port = server.listen();
            for (Map.Entry<String, Integer> expected : statuses.entrySet()) {
                try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                    socket.setSoTimeout(30_000);
                    String request = "GET / HTTP/1.1\r\nHost: a\r\nUpgrade: h2c\r\n" + expected.getKey() + "\r\n\r\n";
                    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
                    String status = new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
                    assertEquals("HTTP/1.1 " + expected.getValue(), status, expected.getKey());
                }
            }
        }
    }
}
