package dev.rollcall.agent.storeclient;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class UpstreamForkTest {
    private static final ClientOptions EAGER_PROBES = new ClientOptions(30_000, 30_000, 1 << 20, 100, 1, 1, 30_000);

    private final ServerFixture server = new ServerFixture();

    @AfterEach
    void close() {
        server.close();
    }

    /** A cluster has thousands of agents, and most of them have no etcd clients. */
    @Test
    void connectsOnItsFirstCallToTheEndpointOfItsOrigin() {
        StoreEndpoint unreachable = new StoreEndpoint("127.0.0.1", 1);
        Upstream origin = new Upstream(server.vertx(), List.of(unreachable), EAGER_PROBES, new Random(1));
        server.closeLater(origin::close);
        Upstream fork = (Upstream) origin.fork();
        StoreEndpoint member = ServerFixture.endpoint(server.serve(new MemoryBackend()));
        origin.setMembers(List.of(member));
        server.until("health checks have connected the origin", () -> origin.localAddress() != null);
        assertEquals(unreachable, fork.currentEndpoint(), "the fork has sent no health check");
        assertNull(fork.localAddress());

        server.call(() -> fork.unary(EtcdMethod.STATUS, new byte[0], CallContext.INTERNAL));
        assertEquals(member, fork.currentEndpoint());
        assertNotNull(fork.localAddress());
    }
}
