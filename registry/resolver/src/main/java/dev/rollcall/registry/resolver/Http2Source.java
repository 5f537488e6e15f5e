package dev.rollcall.registry.resolver;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.wire.EventStream;
import dev.rollcall.client.wire.HttpAgent;
import dev.rollcall.client.wire.HttpAgent.Response;
import dev.rollcall.client.wire.PemFiles;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpConnectOptions;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import java.security.GeneralSecurityException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Carries the event streams to one agent over one HTTP/2 connection. {@link HttpAgent} needs a connection for each stream, and a gateway
 * can follow a thousand services.
 *
 * <p>Thread-safe. The state is confined to the resolver's context.
 */
final class Http2Source implements EventStream.Source {
    /** A suspended process still accepts connections but never responds. */
    static final int CONNECT_TIMEOUT_MS = 2_000;

    /** All streams share a failed attempt to connect for this time, so their number does not multiply the attempts. */
    private static final long FAILURE_MS = 100;

    private final RollcallResolver resolver;
    private final Authority address;
    private @Nullable Future<HttpClientConnection> connection;

    Http2Source(RollcallResolver resolver, Authority address) {
        this.resolver = resolver;
        this.address = address;
    }

    @Override
    public Runnable open(String path, EventStream.Sink sink) {
        Promise<Void> cancelled = Promise.promise();
        resolver.execute(() -> connect()
                .compose(open -> cancelled.future().isComplete() ? Future.failedFuture("cancelled") : get(open, path))
                .compose(response -> {
                    cancelled.future().onSuccess(v -> response.request().reset());
                    return read(response, sink);
                })
                .map(Response::whyStreamEnded)
                .otherwise(HttpAgent::reason)
                .onSuccess(reason -> sink.ended("agent " + address + ": " + reason)));
        return () -> resolver.execute(cancelled::tryComplete);
    }

    /** Without a response in time, the peer may have vanished. That also ends the other streams, so they do not wait for it. */
    private Future<HttpClientResponse> get(HttpClientConnection open, String path) {
        if (open.activeStreams() >= open.maxActiveStreams()) {
            return Future.failedFuture("it allows only " + open.maxActiveStreams() + " streams");
        }
        RequestOptions request =
                new RequestOptions().setURI(path).putHeader(HttpHeaders.ACCEPT, EventStream.CONTENT_TYPE);
        return open.request(resolver.options.authorize(request))
                // Vert.x discards a body that arrives before its handler, and logs a failure without one.
                .compose(
                        opened -> opened.send().map(response -> response.pause().exceptionHandler(failure -> {})))
                .timeout(resolver.options.firstListTimeout().toMillis(), MILLISECONDS)
                .onFailure(failure -> {
                    if (failure instanceof TimeoutException) {
                        drop(open);
                    }
                });
    }

    private Future<Response> read(HttpClientResponse response, EventStream.Sink sink) {
        int status = response.statusCode();
        String type = response.getHeader(HttpHeaders.CONTENT_TYPE);
        if (status != 200 || type == null || !type.startsWith(EventStream.CONTENT_TYPE)) {
            Future<Buffer> body = response.body();
            response.resume();
            return body.map(whole -> Response.of(status, whole.getBytes()));
        }
        response.handler(chunk -> {
            response.pause();
            var unused = sink.received(chunk.getBytes()).thenRun(() -> resolver.execute(response::resume));
        });
        Future<Void> end = response.end();
        response.resume();
        return end.map(new Response(status, ""));
    }

    /** Returns the shared connection, which is opened if there is none. */
    Future<HttpClientConnection> connect() {
        Future<HttpClientConnection> current = connection;
        if (current == null) {
            Future<HttpClientConnection> opening = openConnection();
            current = opening.timeout(CONNECT_TIMEOUT_MS, MILLISECONDS);
            connection = current;
            current.onSuccess(open -> open.closeHandler(v -> drop(open))
                    .goAwayHandler(v -> drop(open))
                    // The streams report a broken connection. Without a handler, Vert.x logs an error for each.
                    .exceptionHandler(failure -> {}));
            current.onFailure(failure -> {
                opening.onSuccess(HttpClientConnection::close);
                resolver.vertx.setTimer(FAILURE_MS, timer -> connection = null);
            });
        }
        return current;
    }

    private void drop(HttpClientConnection broken) {
        if (connection != null && broken.equals(connection.result())) {
            connection = null;
            broken.close();
        }
    }

    /** Reads the certificates for each new connection, so that replaced files need no restart. */
    private Future<HttpClientConnection> openConnection() {
        HttpConnectOptions target =
                new HttpConnectOptions().setHost(address.host()).setPort(address.port());
        PemFiles files = resolver.options.tls();
        return files == null
                ? resolver.connect(target)
                : resolver.vertx
                        .executeBlocking(() -> tls(files), false)
                        .compose(tls -> resolver.connect(target.setSsl(true).setSslOptions(tls)));
    }

    private static ClientSSLOptions tls(PemFiles files) throws GeneralSecurityException {
        ClientSSLOptions tls =
                new ClientSSLOptions().setHostnameVerificationAlgorithm("HTTPS").setUseAlpn(true);
        if (files.ca() != null) {
            tls.setTrustOptions(new PemTrustOptions().addCertValue(Buffer.buffer(PemFiles.read(files.ca()))));
        }
        if (files.certificate() != null) {
            tls.setKeyCertOptions(new PemKeyCertOptions()
                    .addCertValue(Buffer.buffer(PemFiles.read(files.certificate())))
                    .addKeyValue(Buffer.buffer(PemFiles.read(files.key()))));
        }
        return tls;
    }
}
