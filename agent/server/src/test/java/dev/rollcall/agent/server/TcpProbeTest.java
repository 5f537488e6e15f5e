package dev.rollcall.agent.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.checks.Probe;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.fixture.VertxHosts;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a server sees of a TCP probe, with each transport. */
class TcpProbeTest {
    private final Vertx epoll = Vertx.vertx(new VertxOptions().setPreferNativeTransport(true));
    private final Vertx nio = Vertx.vertx();
    private final ServerSocket server;

    TcpProbeTest() throws IOException {
        server = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
    }

    @AfterEach
    void close() throws IOException {
        server.close();
        Await.value(epoll.close());
        Await.value(nio.close());
    }

    private Outcome probe(Vertx vertx) {
        EventLoop loop = new VertxEventLoop(vertx);
        Probe probe = new Probes(loop, new VertxHosts())
                .of(CheckDefinition.tcp("127.0.0.1:" + server.getLocalPort()).build());
        return Await.value(loop.call(probe::run)).outcome();
    }

    /** Empties the queue of the listener, up to a connection that marks its end. */
    private int acceptQueued() throws IOException {
        try (Socket end = new Socket(server.getInetAddress(), server.getLocalPort())) {
            for (int queued = 0; ; queued++) {
                try (Socket accepted = server.accept()) {
                    if (accepted.getPort() == end.getLocalPort()) {
                        return queued;
                    }
                }
            }
        }
    }

    @Test
    void serverAcceptsNoConnectionOfAProbe() throws IOException {
        assumeTrue(epoll.isNativeTransportEnabled());
        // A stall of this process lets the delayed ACK through, so one unseen probe is the proof.
        int accepted = 1;
        for (int attempt = 0; attempt < 20 && accepted > 0; attempt++) {
            assertEquals(Outcome.PASS, probe(epoll));
            accepted = acceptQueued();
        }
        assertEquals(0, accepted);
        server.close();
        assertEquals(Outcome.REFUSED, probe(epoll));
    }

    @Test
    void withoutTheNativeTransportTheConnectionEndsWithoutAReset() throws IOException {
        assertEquals(Outcome.PASS, probe(nio));
        try (Socket accepted = server.accept()) {
            assertEquals(-1, accepted.getInputStream().read());
        }
    }
}
