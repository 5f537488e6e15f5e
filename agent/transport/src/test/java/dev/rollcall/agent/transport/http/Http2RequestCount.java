package dev.rollcall.agent.transport.http;

import dev.rollcall.agent.transport.server.ClientConnections;
import dev.rollcall.agent.transport.server.ClientMemoryLimiter;
import dev.rollcall.agent.transport.server.ConnectionLimits;
import dev.rollcall.agent.transport.server.GrpcServer;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.Router;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Checks that the client port forgets an open HTTP/2 request when its client ends it. */
public final class Http2RequestCount {
    private Http2RequestCount() {}

    /**
     * Opens a request and ends it, once by a reset and once with its connection.
     *
     * @param vertx made by {@link dev.rollcall.agent.transport.server.ServerTransport}
     * @param routes mounts the routes under test
     * @param path of a GET request that stays open
     * @param open whether the route holds a request
     */
    public static void check(Vertx vertx, Consumer<Router> routes, String path, BooleanSupplier open) {
        ClientMemoryLimiter clients = new ClientMemoryLimiter(vertx, ClientMemoryLimiter.Limits.DEFAULT, 1);
        ThreadLocal<Router> routers = ThreadLocal.withInitial(() -> {
            Router router = Router.router(vertx);
            routes.accept(router);
            return router;
        });
        GrpcServer server = Await.value(GrpcServer.listen(
                vertx,
                new GrpcServer.Config(
                        List.of(SocketAddress.inetSocketAddress(0, "127.0.0.1")), 1, ConnectionLimits.DEFAULT, null),
                new ClientConnections(10, clients),
                null,
                request -> routers.get().handle(request)));
        var http2 = vertx.createHttpClient(
                new HttpClientOptions().setProtocolVersion(HttpVersion.HTTP_2).setHttp2ClearTextUpgrade(false));
        for (boolean reset : List.of(true, false)) {
            var request = Await.value(
                    http2.request(HttpMethod.GET, server.addresses().get(0).port(), "127.0.0.1", path));
            request.putHeader(HttpHeaders.ACCEPT, "text/event-stream");
            request.response().onComplete(response -> {});
            Await.value(request.end());
            Await.until("the request is open", () -> open.getAsBoolean() && clients.openCalls() == 1);
            Await.value(reset ? request.reset() : request.connection().close());
            Await.until("the route has ended the request", () -> !open.getAsBoolean());
            Await.until("the client port does not count the request any more", () -> clients.openCalls() == 0);
        }
    }
}
