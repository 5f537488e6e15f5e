package dev.rollcall.registry.core.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.fixture.VertxHosts;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a probe finds at real ports, and what their servers get. */
class ResponseProbeTest {
    private final Vertx vertx = Vertx.vertx();
    private final VertxEventLoop loop = new VertxEventLoop(vertx);
    private final Probes probes = new Probes(loop, new VertxHosts());

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    private int listen(Handler<NetSocket> server) {
        return Await.value(vertx.createNetServer().connectHandler(server).listen(0, "127.0.0.1"))
                .actualPort();
    }

    private Future<Outcome> probe(int port, PortProtocol protocol) {
        return loop.call(() ->
                        probes.ofPort(new HostPort("127.0.0.1", port), protocol).run())
                .map(CheckResult::outcome);
    }

    /** On a busy machine, the first handshake can stall the loop for so long that a failure says nothing. */
    private Outcome conclusive(int port, PortProtocol protocol) {
        Outcome first = Await.value(probe(port, protocol));
        return first == Outcome.INCONCLUSIVE ? Await.value(probe(port, protocol)) : first;
    }

    private Outcome check(String url) {
        return Await.value(loop.call(() -> probes.of(CheckDefinition.of(CheckAction.parse(url))
                                .timeout(Duration.ofSeconds(20))
                                .build())
                        .run()))
                .outcome();
    }

    @Test
    void anyResponseCounts() {
        List<String> requests = new CopyOnWriteArrayList<>();
        int port = Await.value(vertx.createHttpServer()
                        .requestHandler(request -> {
                            requests.add(request.method() + " " + request.uri());
                            request.response().setStatusCode(503).end();
                        })
                        .listen(0, "127.0.0.1"))
                .actualPort();
        int http2 = listen(socket -> socket.write(Buffer.buffer(new byte[] {0, 0, 0, 4, 0, 0, 0, 0, 0})));

        assertEquals(Outcome.PASS, Await.value(probe(port, PortProtocol.HTTP)));
        assertEquals(Outcome.PASS, Await.value(probe(port, PortProtocol.TCP)));
        assertEquals(Outcome.PASS, Await.value(probe(http2, PortProtocol.HTTP)));
        assertEquals(Outcome.PASS, Await.value(probe(port, PortProtocol.UNKNOWN)));
        assertEquals(Outcome.PASS, Await.value(probe(http2, PortProtocol.UNKNOWN)));
        assertEquals(List.of("OPTIONS *"), requests);
    }

    @Test
    void frozenProcessIsSilent() {
        int port = listen(socket -> socket.pause());
        List<Future<Outcome>> both = List.of(probe(port, PortProtocol.HTTP), probe(port, PortProtocol.TLS));

        assertEquals(Outcome.PASS, Await.value(probe(port, PortProtocol.NONE)));
        both.forEach(one -> assertEquals(Outcome.SILENT, Await.value(one)));
    }

    @Test
    void serverOfAnUnknownProtocolGetsNoBytesAndHasToClose() throws IOException {
        List<Buffer> received = new CopyOnWriteArrayList<>();
        int running = listen(socket -> socket.handler(received::add));
        int closed;
        try (ServerSocket neverAccepts = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            closed = neverAccepts.getLocalPort();
            assertEquals(Outcome.PASS, Await.value(probe(closed, PortProtocol.NONE)));
            assertEquals(Outcome.SILENT, Await.value(probe(closed, PortProtocol.UNKNOWN)));
        }

        assertEquals(Outcome.REFUSED, Await.value(probe(closed, PortProtocol.UNKNOWN)));
        assertEquals(Outcome.PASS, Await.value(probe(running, PortProtocol.UNKNOWN)));
        assertEquals(List.of(), received);
    }

    @Test
    void proxyWithoutItsProcessDrops() {
        int port = listen(NetSocket::close);

        for (PortProtocol protocol : List.of(PortProtocol.HTTP, PortProtocol.TLS)) {
            assertEquals(Outcome.DROPPED, conclusive(port, protocol), protocol::text);
        }
        for (PortProtocol protocol : List.of(PortProtocol.TCP, PortProtocol.UNKNOWN)) {
            Await.until("a connection is dropped in time", () -> Await.value(probe(port, protocol)) == Outcome.DROPPED);
        }
        for (String scheme : List.of("http", "https", "grpc")) {
            assertEquals(Outcome.DROPPED, check(scheme + "://127.0.0.1:" + port), scheme);
        }
    }

    @Test
    void serverThatSpeaksFirstIsForeign() {
        int port = listen(socket -> socket.write("SSH-2.0-OpenSSH_9.2\r\n"));

        for (PortProtocol protocol : List.of(PortProtocol.HTTP, PortProtocol.TLS, PortProtocol.UNKNOWN)) {
            assertEquals(Outcome.WARN, Await.value(probe(port, protocol)), protocol::text);
        }
    }
}
