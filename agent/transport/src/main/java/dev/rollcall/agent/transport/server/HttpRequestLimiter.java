package dev.rollcall.agent.transport.server;

import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/*
 * Over HTTP/2 a client may send any number of requests and read no response. Over HTTP/1.1 its next request is not read before the last
 * response has left.
 */

/**
 * Applies the limits of clients to plain HTTP. An HTTP/2 request counts as a call until its stream is closed; its headers, what it may
 * hold of a body, and its complete response count as held memory. Requests that exceed a limit get a 503.
 */
final class HttpRequestLimiter implements Handler<HttpServerRequest> {
    private static final int SERVICE_UNAVAILABLE = 503;
    private static final int TOO_MANY_REQUESTS = 429;
    private static final int MISDIRECTED_REQUEST = 421;
    private static final int UNSUPPORTED_MEDIA_TYPE = 415;
    private static final Set<HttpMethod> WITHOUT_BODY = Set.of(HttpMethod.GET, HttpMethod.HEAD);
    /** What a request may hold of its body. Routes that accept a larger one limit its memory themselves. */
    private static final int MAX_BODY_BYTES = 16 << 10;
    /** HTTP/2: the response is complete, the rest of the request is not needed (RFC 9113, 8.1). */
    private static final long NO_ERROR = 0;

    private final ClientConnections connections;
    private final Handler<HttpServerRequest> handler;
    private final Consumer<ConnectionTimeouts> onHttp2;

    /**
     * @param handler serves requests that are accepted
     * @param onHttp2 gets a connection with its first HTTP/2 request
     */
    HttpRequestLimiter(
            ClientConnections connections, Handler<HttpServerRequest> handler, Consumer<ConnectionTimeouts> onHttp2) {
        this.connections = connections;
        this.handler = handler;
        this.onHttp2 = onHttp2;
    }

    @Override
    public void handle(HttpServerRequest request) {
        ConnectionTimeouts connection = connections.timeouts(request.connection());
        if (connection == null) {
            return; // closed meanwhile
        }
        Context context = Vertx.currentContext();
        if (!connection.admits(request.path())) {
            refuseConnection(request);
            return;
        }
        if (request.version() != HttpVersion.HTTP_2) {
            connection.requestBegins(request);
            if (connection.isRestricted()) {
                request.response().putHeader(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
            }
            Runnable onEnd = connection.isRestricted() ? request.connection()::close : connection::callEnds;
            request.response().bodyEndHandler(ended -> run(context, onEnd));
            serve(request);
            return;
        }
        if (connection.startPlainHttp2(request.connection())) {
            onHttp2.accept(connection);
        }
        EventLoopLimiter limiter = connections.limiter();
        // One probe for each connection is bounded by the limit of connections.
        boolean probe = !connection.hasCalls() && ProbeConnection.isProbe(request.path());
        int bodyBytes = WITHOUT_BODY.contains(request.method()) ? 0 : MAX_BODY_BYTES;
        if (!probe && !(limiter.acceptsCall() && limiter.acceptsIf(hasMemory(limiter, bodyBytes)))) {
            refuse(request);
            return;
        }
        OpenRequest open = new OpenRequest(limiter, connection);
        open.hold(bodyBytes + headerBytes(request));
        HttpServerResponse response = request.response();
        response.closeHandler(closed -> open.close());
        response.bodyEndHandler(ended -> {
            String bytes = response.headers().get(HttpHeaders.CONTENT_LENGTH);
            if (bytes != null) { // else it is the end of an event stream, which has a limit of its own
                run(context, () -> open.hold(Long.parseLong(bytes)));
            }
        });
        serve(request);
    }

    private static boolean hasMemory(EventLoopLimiter limiter, int bodyBytes) {
        return bodyBytes > 0 ? limiter.hasMemoryForRequest() : limiter.hasMemoryForResponse();
    }

    /** gRPC calls need HTTP/2, and a connection that did not begin with another request. */
    private void serve(HttpServerRequest request) {
        String type = request.getHeader(HttpHeaders.CONTENT_TYPE);
        if (type == null || !type.startsWith(RequestHeaders.GRPC)) {
            handler.handle(request);
        } else {
            int status = request.version() == HttpVersion.HTTP_2 ? MISDIRECTED_REQUEST : UNSUPPORTED_MEDIA_TYPE;
            request.response().setStatusCode(status).end();
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private static void run(Context context, Runnable task) {
        if (Vertx.currentContext() == context) {
            task.run();
        } else {
            context.runOnContext(v -> task.run());
        }
    }

    /** Memory that a request's headers take until its stream is closed; small ones are limited by the number of calls. */
    private static long headerBytes(HttpServerRequest request) {
        long bytes = request.uri().length();
        for (Map.Entry<String, String> header : request.headers()) {
            bytes += header.getKey().length() + header.getValue().length();
        }
        return bytes > EventLoopLimiter.SMALL_BYTES ? bytes : 0;
    }

    private void refuseConnection(HttpServerRequest request) {
        if (request.version() != HttpVersion.HTTP_2) {
            request.response().putHeader(HttpHeaders.CONNECTION, HttpHeaders.CLOSE);
        }
        request.response()
                .setStatusCode(TOO_MANY_REQUESTS)
                .putHeader(HttpHeaders.RETRY_AFTER, "1")
                .end("too many connections (limit " + connections.max() + "): try again, or use another agent\n")
                .onComplete(sent -> request.connection().close());
    }

    /** Without a body, so that it waits for no window; nor for the rest of the request. */
    private static void refuse(HttpServerRequest request) {
        HttpServerResponse response = request.response();
        response.setStatusCode(SERVICE_UNAVAILABLE).end().onSuccess(sent -> {
            if (!request.isEnded()) {
                var unused = response.reset(NO_ERROR);
            }
        });
    }

    /** An HTTP/2 request whose stream is open; on its event loop. */
    private static final class OpenRequest {
        private final EventLoopLimiter limiter;
        private final ConnectionTimeouts connection;
        private long bytes;
        private boolean closed;

        OpenRequest(EventLoopLimiter limiter, ConnectionTimeouts connection) {
            this.limiter = limiter;
            this.connection = connection;
            limiter.callOpened();
            connection.callBegins();
        }

        void hold(long more) {
            if (!closed && more > 0) {
                bytes += more;
                connection.account().hold(more);
            }
        }

        void close() {
            closed = true;
            limiter.callClosed();
            connection.callEnds();
            connection.account().release(bytes);
        }
    }
}
