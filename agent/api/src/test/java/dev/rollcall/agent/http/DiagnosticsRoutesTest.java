package dev.rollcall.agent.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.call.Backend;
import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.call.StreamCall;
import dev.rollcall.agent.call.StreamSink;
import dev.rollcall.registry.fixture.Await;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.StatusResponse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiagnosticsRoutesTest {
    private final Vertx vertx = Vertx.vertx();
    /** Outcome of the call that checks the user. */
    private final Promise<byte[]> check = Promise.promise();

    private final AtomicReference<String> token = new AtomicReference<>("");
    private RouteTestServer server;

    @BeforeEach
    void listen() throws Exception {
        Backend store = new Backend() {
            @Override
            public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
                token.set(String.valueOf(context.token()));
                return method == EtcdMethod.ROLE_LIST
                        ? Future.failedFuture(EtcdError.PERMISSION_DENIED.exception())
                        : check.future();
            }

            @Override
            public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
                throw new UnsupportedOperationException();
            }
        };
        DiagnosticsRoutes routes = new DiagnosticsRoutes(
                store, () -> "--join=http://u:pw@n1:2379\n", () -> "check http://n1/health?key=7&b=8 failed: why?\n");
        server = new RouteTestServer(vertx, (ignored, router) -> routes.mountOn(router));
    }

    @AfterEach
    void close() {
        server.close();
        Await.value(vertx.close());
    }

    @Test
    void removesSecretsFromUrls() throws Exception {
        check.complete(StatusResponse.newBuilder().setRootChecked(true).build().toByteArray());
        assertEquals(
                "--join=http://(hidden)@n1:2379\n", server.get("/debug/config").body());
        assertEquals(
                "check http://n1/health?(hidden) failed: why?\n",
                server.get("/debug/log").body());
        assertEquals(
                200,
                server.send("GET /debug/log HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer t.7\r\n")
                        .status());
        assertEquals("t.7", token.get());
        assertTrue(server.get("/debug/threads").body().contains("vert.x-eventloop-thread"));
    }

    @ParameterizedTest
    @CsvSource({
        "PERMISSION_DENIED, 403",
        "USER_EMPTY, 401",
        "INVALID_AUTH_TOKEN, 401",
        "AUTH_OLD_REVISION, 401",
        "TIMEOUT, 503"
    })
    void requiresRoot(EtcdError error, int status) throws Exception {
        check.fail(error.exception());
        RouteTestServer.Response response = server.get("/debug/threads");
        assertEquals(status, response.status());
        assertFalse(response.body().contains("vert.x-eventloop-thread"), response.body());
    }

    @Test
    void servesOneRequestAtATime() throws Exception {
        CompletableFuture<RouteTestServer.Response> first = CompletableFuture.supplyAsync(() -> {
            try {
                return server.get("/debug/log");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        Await.until("the first request checks its user", () -> !"".equals(token.get()));
        RouteTestServer.Response second = server.get("/debug/log");
        assertEquals(503, second.status());
        assertTrue(second.body().contains("try again"), second.body());
        check.complete(StatusResponse.newBuilder().setRootChecked(true).build().toByteArray());
        assertEquals(200, first.join().status());
        assertEquals(200, server.get("/debug/log").status());
    }

    @Test
    void asksAStoreThatIgnoresTheQuestionForItsRoles() throws Exception {
        check.complete(StatusResponse.getDefaultInstance().toByteArray());

        assertEquals(403, server.get("/debug/threads").status());
    }
}
