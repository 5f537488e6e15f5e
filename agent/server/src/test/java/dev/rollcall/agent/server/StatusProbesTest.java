package dev.rollcall.agent.server;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.etcd.grpc.ApiFixture;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.StatusResponse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class StatusProbesTest {
    private final ApiFixture fixture = new ApiFixture();
    private final MemoryBackend backend = new MemoryBackend();

    @AfterEach
    void close() {
        fixture.close();
    }

    /** Members whose URLs keep changing must not fail the request to another one. */
    @Test
    void requestsCompleteWhenTheirClientIsReplaced() throws Exception {
        StatusProbes probes = new StatusProbes(fixture.vertx(), ClientOptions.DEFAULT, connection -> connection);
        Promise<Void> hold = backend.hold(EtcdMethod.STATUS);
        String url = "http://" + ServerFixture.endpoint(fixture.serve(backend));
        Future<byte[]> pending = fixture.on(() -> probes.status(url, 30_000));
        fixture.until("the request has arrived", () -> backend.executions(EtcdMethod.STATUS) == 1);
        for (int port = 1; port <= 2 * StatusProbes.MAX_CLIENTS; port++) {
            String closed = "http://127.0.0.1:" + port;
            var unused = fixture.failure(() -> probes.status(closed, 1_000));
        }
        assertFalse(pending.isComplete());
        hold.complete();
        assertTrue(StatusResponse.parseFrom(ServerFixture.await(pending)).hasHeader());
    }
}
