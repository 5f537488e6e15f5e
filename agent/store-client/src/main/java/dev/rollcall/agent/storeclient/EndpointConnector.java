package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.platform.loop.ConnectionRace;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.Http2Settings;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.AddressResolver;
import io.vertx.core.net.SocketAddress;
import io.vertx.grpc.client.GrpcClient;
import io.vertx.grpc.client.GrpcClientRequest;
import io.vertx.grpc.common.ServiceMethod;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Opens the HTTP/2 connection to one endpoint. Each connection resolves the host name again and uses the first of its
 * addresses that responds. Thread-safe.
 *
 * <p>Each attempt has its own Vert.x client, with a resolver that returns one address. Otherwise the client would resolve the
 * host name itself, and its pool would connect to the same address again while calls are waiting.
 */
final class EndpointConnector {
    /** A request that only opens a connection. No server has this method, so none counts it. */
    private static final String NO_METHOD = "/rollcall/connect";

    /** Of the search for a connection that was unused for a minute. The default would wake an idle agent each second. */
    private static final int CLEANER_PERIOD_MS = 30_000;

    /** A client with a connection to one address. */
    private record Connection(HttpClientAgent client, GrpcClient grpc, SocketAddress address, HttpConnection http) {}

    private final Vertx vertx;
    private final StoreEndpoint endpoint;
    private final ClientOptions options;
    /** Has the host name, which becomes the authority of requests. */
    private final SocketAddress server;

    private final int windowBytes;
    private final HostResolver resolver;
    private volatile @Nullable Connection current;
    /** The attempt that all calls without a connection wait for. */
    private @Nullable Future<Connection> connecting;

    private volatile boolean resolving;
    private volatile boolean closed;

    /** @param windowBytes flow-control window of each stream */
    EndpointConnector(Vertx vertx, StoreEndpoint endpoint, ClientOptions options, int windowBytes) {
        this.vertx = vertx;
        this.endpoint = endpoint;
        this.options = options;
        this.server = SocketAddress.inetSocketAddress(endpoint.port(), endpoint.host());
        this.windowBytes = windowBytes;
        this.resolver = HostResolver.ofMembers(vertx);
    }

    /** Creates a request, connecting if necessary. Completes on the caller's context. */
    Future<HttpClientRequest> request(String path) {
        return with(connection -> request(connection.client(), path));
    }

    /** Returns the connection, connecting if necessary. Completes on the caller's context. */
    Future<HttpConnection> connection() {
        return with(connection -> Future.succeededFuture(connection.http()));
    }

    /** Returns the connection; null if there is none. */
    @Nullable
    HttpConnection current() {
        Connection open = current;
        return open == null ? null : open.http();
    }

    /** Creates a health check, connecting if necessary. */
    Future<GrpcClientRequest<Buffer, Buffer>> health(ServiceMethod<Buffer, Buffer> method) {
        return with(connection -> connection.grpc().request(server, method));
    }

    private Future<HttpClientRequest> request(HttpClientAgent client, String path) {
        return client.request(new RequestOptions()
                        .setMethod(HttpMethod.POST)
                        .setServer(server)
                        .setURI(path)
                        .putHeader("content-type", "application/grpc")
                        .putHeader("te", "trailers"))
                .map(request -> request.setChunked(true) // otherwise a unary call would have a content-length
                        .exceptionHandler(cause -> {})); // its response fails, too
    }

    private <T> Future<T> with(Function<Connection, Future<T>> request) {
        Connection open = current;
        return open == null ? connect().compose(opened -> onConnection(opened, request)) : onConnection(open, request);
    }

    private <T> Future<T> onConnection(Connection connection, Function<Connection, Future<T>> request) {
        // Inside compose, because a closed client throws instead of returning a failed future.
        return Future.succeededFuture(connection).compose(request).recover(cause -> {
            // The requests that wait for a stream fail when the connection is closed.
            boolean lost = !connection.equals(current);
            forget(connection);
            return Future.failedFuture(lost ? new IOException("connection lost") : cause);
        });
    }

    /** Address of the endpoint that is in use; null without a connection. */
    @Nullable
    SocketAddress remoteAddress() {
        Connection open = current;
        return open == null ? null : open.address();
    }

    /** Why there is no connection yet. */
    String timeoutReason() {
        return resolving
                ? "no response from the name server for the host name " + endpoint.host()
                : "connection timed out";
    }

    /** Closes the connection. The next request opens another one. */
    void disconnect() {
        Connection open = current;
        if (open != null) {
            forget(open);
            open.http().close();
        }
    }

    Future<Void> close() {
        closed = true;
        resolver.close();
        Connection open = current;
        return open == null ? Future.succeededFuture() : open.client().close();
    }

    private Future<Connection> connect() {
        Context context = vertx.getOrCreateContext();
        return VertxEventLoop.completeOn(context, sharedAttempt(context));
    }

    private synchronized Future<Connection> sharedAttempt(Context context) {
        if (connecting != null) {
            return connecting;
        }
        Promise<Connection> outcome = Promise.promise();
        connecting = outcome.future();
        context.runOnContext(
                v -> Future.succeededFuture().compose(start -> attempt()).onComplete(done -> {
                    finished(done.result());
                    outcome.handle(done);
                }));
        return outcome.future();
    }

    private synchronized void finished(@Nullable Connection connection) {
        connecting = null;
        if (connection == null) {
            return;
        }
        current = connection;
        connection.http().goAwayHandler(goAway -> forget(connection));
        connection.http().closeHandler(v -> {
            forget(connection);
            connection.client().close();
        });
        if (closed) {
            connection.client().close();
        }
    }

    private synchronized void forget(Connection connection) {
        if (connection.equals(current)) {
            current = null;
        }
    }

    private Future<Connection> attempt() {
        resolving = true;
        return resolver.resolveAll(endpoint.host(), endpoint.port())
                .onComplete(done -> resolving = false)
                .compose(addresses -> new ConnectionRace<SocketAddress, Connection>(
                                new VertxEventLoop(vertx),
                                addresses,
                                this::open,
                                late -> late.client().close(),
                                SSLException.class::isInstance)
                        .run());
    }

    private Future<Connection> open(SocketAddress resolved) {
        SocketAddress address = SocketAddress.inetSocketAddress(resolved.port(), resolved.hostAddress());
        HttpClientAgent client = client(address);
        return request(client, NO_METHOD)
                .map(request -> {
                    GrpcCall.discard(request); // it only opens the connection
                    return new Connection(client, GrpcClient.client(vertx, client), address, request.connection());
                })
                .onFailure(e -> client.close())
                .recover(cause -> Future.failedFuture(explained(cause)));
    }

    /** With TLS 1.3, the alert for a refused client certificate arrives after the handshake, and Vert.x drops it. */
    private Throwable explained(Throwable cause) {
        return endpoint.tls() && "Connection was closed".equals(cause.getMessage())
                ? new SSLException(
                        "the server closed the connection after the handshake, as it does if the client certificate is"
                                + " missing or signed by an unknown authority; its log has the reason")
                : cause;
    }

    /** Creates a client that connects to this address only. */
    private HttpClientAgent client(SocketAddress address) {
        HttpClientOptions http = new HttpClientOptions()
                .setProtocolVersion(HttpVersion.HTTP_2)
                .setConnectTimeout(options.connectTimeoutMs())
                .setHttp2ClearTextUpgrade(false)
                // Calls that are not read must not block the others, so only the windows of the streams limit the
                // memory.
                .setHttp2ConnectionWindowSize(Integer.MAX_VALUE)
                .setInitialSettings(new Http2Settings().setInitialWindowSize(windowBytes));
        http.setUseAlpn(endpoint.tls());
        options.encrypt(endpoint, http);
        return vertx.httpClientBuilder()
                .with(http)
                .with(new PoolOptions().setCleanerPeriod(CLEANER_PERIOD_MS))
                .withAddressResolver(AddressResolver.mappingResolver((SocketAddress name) -> List.of(address)))
                .build();
    }
}
