package dev.rollcall.agent.adapters.http.page;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.transport.http.RouteTestServer;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.Vertx;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class WebPageRoutesTest {
    private final Vertx vertx = Vertx.vertx();

    @SuppressWarnings("NullAway.Init")
    private RouteTestServer server;

    @BeforeEach
    void start() throws Exception {
        server = new RouteTestServer(vertx, (owner, router) -> new WebPageRoutes(false).mountOn(router));
    }

    @AfterEach
    void close() {
        server.close();
        Await.value(vertx.close());
    }

    @Test
    void rootLeadsToThePage() throws Exception {
        RouteTestServer.Response redirect = server.get("/");
        assertEquals(307, redirect.status());
        assertTrue(redirect.has("Location: ui/"));
        assertEquals(404, server.get("/other").status());
        assertEquals(
                404,
                server.send("POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n")
                        .status());
    }

    @Test
    void servesPageWithStrictPolicyAndCaching() throws Exception {
        RouteTestServer.Response redirect = server.get("/ui");
        assertEquals(307, redirect.status());
        assertTrue(redirect.has("Location: ui/"));
        RouteTestServer.Response page = server.get("/ui/");
        assertEquals(200, page.status());
        assertTrue(page.has("Content-Type: text/html"));
        assertTrue(page.has("default-src 'self'"));
        assertTrue(page.has("X-Content-Type-Options: nosniff"));
        assertTrue(page.body().contains("data-writes=\"false\""));
        String tag = page.head()
                .lines()
                .filter(line -> line.toLowerCase(Locale.ROOT).startsWith("etag: "))
                .findFirst()
                .orElseThrow()
                .substring(6);
        RouteTestServer.Response again =
                server.send("GET /ui/ HTTP/1.1\r\nHost: localhost\r\nIf-None-Match: " + tag + "\r\n");
        assertEquals(304, again.status());
        assertEquals("", again.body());
        assertEquals(404, server.get("/ui/none.js").status());
        assertEquals(404, server.get("/ui/%2e%2e/HealthRoutes.class").status());
        assertEquals(
                405, server.send("DELETE /ui/ HTTP/1.1\r\nHost: localhost\r\n").status());
    }
}
