package dev.rollcall.examples;

import io.vertx.core.Future;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.NetSocket;
import io.vertx.httpproxy.Body;
import io.vertx.httpproxy.ProxyRequest;
import io.vertx.httpproxy.ProxyResponse;

/** Forwards the handshake of a WebSocket, and then the bytes in both directions, with back-pressure. */
final class WebSocketTunnel {
    static final int SWITCHING_PROTOCOLS = 101;

    private WebSocketTunnel() {}

    static boolean isRequested(HttpServerRequest request) {
        return request.version() == HttpVersion.HTTP_1_1
                && request.method().equals(HttpMethod.GET)
                && request.getHeader("sec-websocket-key") != null;
    }

    /** Sends the handshake to the instance. */
    static Future<HttpClientResponse> open(ProxyRequest from, HttpClientRequest to) {
        if (from.proxiedRequest().response().closed()) {
            to.exceptionHandler(reset -> {}).reset();
            return Future.failedFuture("the client has closed its connection");
        }
        from.proxiedRequest().response().closeHandler(closed -> to.connection().close());
        to.headers().addAll(from.headers()).set("connection", "upgrade").set("upgrade", "websocket");
        return to.setURI(from.getURI()).connect();
    }

    /** Forwards the response that accepts the WebSocket, and joins the two connections until either is closed. */
    static void join(HttpServerRequest request, HttpClientResponse accepted) {
        NetSocket instance = accepted.netSocket().pause();
        request.response().setStatusCode(SWITCHING_PROTOCOLS).headers().addAll(accepted.headers());
        request.resume();
        request.toNetSocket().onFailure(gone -> instance.close()).onSuccess(client -> {
            client.pipeTo(instance).onComplete(ended -> instance.close());
            instance.pipeTo(client).onComplete(ended -> client.close());
        });
    }

    /** Returns another response of the instance for the client. The connection of a handshake cannot be used again. */
    static Future<ProxyResponse> refusal(ProxyRequest request, HttpClientResponse refused) {
        request.proxiedRequest().resume();
        ProxyResponse response = request.response().setStatusCode(refused.statusCode());
        HopByHopHeaders.remove(response.headers().addAll(refused.headers()));
        refused.pause().end().onComplete(ended -> refused.request().connection().close());
        String length = refused.getHeader("content-length");
        return Future.succeededFuture(
                response.setBody(Body.body(refused, length == null ? -1 : Long.parseLong(length))));
    }
}
