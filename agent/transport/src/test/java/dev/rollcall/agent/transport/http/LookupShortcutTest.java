package dev.rollcall.agent.transport.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.client.fixture.Await;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Router;
import java.util.List;
import org.junit.jupiter.api.Test;

class LookupShortcutTest {
    private static void mount(Vertx vertx, Router outer) {
        var route = new LookupShortcut.Route(
                "/s/", router -> router.get("/s/:name").handler(context -> context.end("lookup")));
        var shortcut = new LookupShortcut(
                vertx,
                List.of(),
                unguarded -> {},
                route,
                request -> request.response().end("other"));
        var withId = new LookupShortcut.Route(
                HttpMethod.PUT,
                "/s/",
                "/i/",
                router -> router.put("/s/:name/i/:id").handler(context -> context.end("put")));
        var both = new LookupShortcut(vertx, List.of(), unguarded -> {}, withId, shortcut);
        outer.route().handler(context -> both.handle(context.request()));
    }

    @Test
    void takesOnlyPlainLookupsAndChecksThemLikeAllRequests() throws Exception {
        Vertx vertx = Vertx.vertx();
        try (RouteTestServer server = new RouteTestServer(vertx, LookupShortcutTest::mount)) {
            assertEquals("lookup", server.get("/s/my.Web_1?tag=a/b").body());
            for (String path : List.of("/s/", "/s/..", "/s/%2e%2e", "/s/web/instances", "/t/web")) {
                assertEquals("other", server.get(path).body(), path);
            }
            assertEquals(
                    "other",
                    server.send("PUT /s/web HTTP/1.1\r\nHost: localhost\r\n").body());
            assertEquals(
                    "put",
                    server.send("PUT /s/web/i/1 HTTP/1.1\r\nHost: localhost\r\n")
                            .body());
            for (String path :
                    List.of("/s//i/1", "/s/../i/1", "/s/web/i/", "/s/web/i/..", "/s/web/i/1/x", "/s/web/j/1")) {
                assertEquals(
                        "other",
                        server.send("PUT " + path + " HTTP/1.1\r\nHost: localhost\r\n")
                                .body(),
                        path);
            }
            assertEquals(400, server.get("/s/web?tag=%").status());
            for (int repeated = 0; repeated < 2; repeated++) {
                assertEquals(
                        421,
                        server.send("GET /s/web HTTP/1.1\r\nHost: evil.com\r\n").status());
            }
        } finally {
            Await.value(vertx.close());
        }
    }
}
