package dev.rollcall.agent.adapters.http.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.transport.http.Http2RequestCount;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ConnectionRouteTest {
    private static final String PATH = "/v1/services/payments/instances/payments-1/connection";

    private final DiscoveryFixture agent = new DiscoveryFixture(true, 20).start();

    @AfterEach
    void close() {
        agent.close();
    }

    @Test
    void sendsHeartbeatsAndLeavesStreamsToSubscribers() throws IOException {
        assertEquals(404, agent.get(PATH.replace("-1", "-2")).status());
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), agent.server.actualPort())) {
            String request = "GET " + PATH + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            InputStream response = socket.getInputStream();
            StringBuilder text = new StringBuilder();
            Await.until("a heartbeat has arrived", () -> {
                text.append(new String(response.readNBytes(response.available()), StandardCharsets.UTF_8));
                return text.indexOf("\n:\n\n") >= 0;
            });
            assertEquals(429, agent.get(PATH).status());
        }
        Await.until("no stream is counted", () -> agent.routes.openStreams() == 0);
    }

    @Test
    void endsWithItsHttp2Request() {
        Http2RequestCount.check(agent.vertx, agent.routes::mountOn, PATH, () -> agent.routes.openStreams() > 0);
    }
}
