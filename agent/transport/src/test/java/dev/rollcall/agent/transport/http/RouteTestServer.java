package dev.rollcall.agent.transport.http;

import dev.rollcall.client.fixture.Await;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * HTTP server with the routes under test, and a raw socket client that can send requests which no client library would
 * send.
 */
public final class RouteTestServer implements AutoCloseable {
    private final HttpServer server;

    public RouteTestServer(Vertx vertx, Mounting mounting) throws Exception {
        server = vertx.createHttpServer();
        // Mount and listen on one event loop, as in an agent.
        Promise<HttpServer> listening = Promise.promise();
        vertx.runOnContext(go -> {
            Router router = Router.router(vertx);
            mounting.mount(vertx, router);
            server.requestHandler(router).listen(0, "127.0.0.1").onComplete(listening);
        });
        Await.value(listening.future());
    }

    /** Mounts the routes under test. */
    public interface Mounting {
        void mount(Vertx vertx, Router router);
    }

    /** The response as received. */
    public record Response(int status, String head, String body) {
        public boolean has(String header) {
            return head.toLowerCase(Locale.ROOT).contains(header.toLowerCase(Locale.ROOT));
        }
    }

    public Response get(String path) throws IOException {
        return send("GET " + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\n");
    }

    public Response send(String head) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.actualPort())) {
            socket.setSoTimeout(10_000);
            String request = head + "Connection: close\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            String all = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            int blank = all.indexOf("\r\n\r\n");
            return new Response(
                    Integer.parseInt(all.substring(9, 12)), all.substring(0, blank), all.substring(blank + 4));
        }
    }

    @Override
    public void close() {
        server.close()
                .toCompletionStage()
                .toCompletableFuture()
                .orTimeout(10, TimeUnit.SECONDS)
                .join();
    }
}
