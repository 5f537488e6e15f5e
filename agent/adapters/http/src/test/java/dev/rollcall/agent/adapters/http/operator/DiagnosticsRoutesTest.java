package dev.rollcall.agent.adapters.http.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.transport.http.RouteTestServer;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DiagnosticsRoutesTest {
    private final Vertx vertx = Vertx.vertx();
    private volatile Future<Void> root = Future.succeededFuture();
    private final CountDownLatch reading = new CountDownLatch(1);
    private volatile CountDownLatch logWritten = new CountDownLatch(0);
    private RouteTestServer server;

    @BeforeEach
    void listen() throws Exception {
        DiagnosticsRoutes routes = new DiagnosticsRoutes(context -> root, () -> "--join=http://u:pw@n1:2379\n", () -> {
            reading.countDown();
            logWritten.await();
            return "check http://n1/health?key=7&b=8 failed: why?\n";
        });
        server = new RouteTestServer(vertx, (ignored, router) -> routes.mountOn(router));
    }

    @AfterEach
    void close() {
        server.close();
        Await.value(vertx.close());
    }

    @Test
    void removesSecretsFromUrls() throws Exception {
        assertEquals(
                "--join=http://(hidden)@n1:2379\n", server.get("/debug/config").body());
        assertEquals(
                "check http://n1/health?(hidden) failed: why?\n",
                server.get("/debug/log").body());
        assertTrue(server.get("/debug/threads").body().contains("vert.x-eventloop-thread"));
    }

    @Test
    void listsTheRoutes() throws Exception {
        assertEquals("""
                * /debug/config
                * /debug/log
                * /debug/routes
                * /debug/threads
                GET /debug/config
                GET /debug/log
                GET /debug/routes
                GET /debug/threads
                """, server.get("/debug/routes").body());
    }

    @Test
    void requiresRoot() throws Exception {
        root = Future.failedFuture(new RejectedException(403, "no"));
        RouteTestServer.Response response = server.get("/debug/threads");
        assertEquals(403, response.status());
        assertFalse(response.body().contains("vert.x-eventloop-thread"), response.body());
    }

    @Test
    void servesOneRequestAtATime() throws Exception {
        logWritten = new CountDownLatch(1);
        CompletableFuture<RouteTestServer.Response> first = CompletableFuture.supplyAsync(() -> {
            try {
                return server.get("/debug/log");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        reading.await();
        RouteTestServer.Response second = server.get("/debug/log");
        assertEquals(503, second.status());
        assertTrue(second.body().contains("try again"), second.body());
        logWritten.countDown();
        assertEquals(200, first.join().status());
        assertEquals(200, server.get("/debug/log").status());
    }
}
