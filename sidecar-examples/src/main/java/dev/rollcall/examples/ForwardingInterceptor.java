package dev.rollcall.examples;

import dev.rollcall.registry.resolver.NoEndpointsException;
import dev.rollcall.registry.resolver.RollcallResolver;
import dev.rollcall.registry.resolver.ServiceAddress;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.HostAndPort;
import io.vertx.httpproxy.Body;
import io.vertx.httpproxy.MediaType;
import io.vertx.httpproxy.ProxyContext;
import io.vertx.httpproxy.ProxyInterceptor;
import io.vertx.httpproxy.ProxyRequest;
import io.vertx.httpproxy.ProxyResponse;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Forwards {@code /<service>/<rest>} as {@code /<rest>} to an instance of the service.
 *
 * <p>If no connection could be opened, nothing was sent, and the resolver retries any request on another instance. A request
 * that was sent without a response may have taken effect. It is repeated once, and only if its method is idempotent and it has no
 * body, because the body is not buffered.
 */
record ForwardingInterceptor(Vertx vertx, RollcallResolver resolver, GatewayStats stats) implements ProxyInterceptor {
    private static final String CLIENT_CLOSED = "the client has closed its connection";
    private static final long HEADERS_DELAY_MS = 50;
    private static final int NOT_MODIFIED = 304;
    private static final long HTTP2_INTERNAL_ERROR = 2;

    @Override
    public Future<ProxyResponse> handleProxyRequest(ProxyContext context) {
        stats.requests.increment();
        ProxyRequest request = context.request();
        String uri = request.getURI();
        int end = pathSegmentEnd(uri);
        String name = decoded(uri.substring(Math.min(1, end), end));
        if (!ServiceAddress.isValidName(name)) {
            return respond(context, new GatewayProblem(404, "No such route", "the path must begin with /<service>/"));
        }
        request.setURI(uri.startsWith("/", end) ? uri.substring(end) : "/" + uri.substring(end));
        HopByHopHeaders.remove(request.headers());
        // An instance can have the address of an agent, which trusts unmarked requests from its own host.
        request.headers()
                .add("x-forwarded-for", request.proxiedRequest().remoteAddress().hostAddress());
        // The gateway's HTTP server has already sent 100 Continue.
        request.headers().remove("expect");
        // HTTP/2 allows several cookie headers, HTTP/1.1 only one: RFC 9113, section 8.2.3.
        List<String> cookies = request.headers().getAll("cookie");
        if (cookies.size() > 1) {
            request.headers().set("cookie", String.join("; ", cookies));
        }
        if (WebSocketTunnel.isRequested(request.proxiedRequest())) {
            return upgrade(context, ServiceAddress.of(name));
        }
        boolean hasBody = hasBody(request.proxiedRequest());
        if (!hasBody) {
            // Without a body the request can be sent more than once. The paused original request still has to be read
            // to its end.
            request.setBody(null);
            discardBody(request.proxiedRequest());
        }
        return send(context, ServiceAddress.of(name), hasBody);
    }

    /** A target with parameters needs escapes: {@code db%3Fzone=a}. Returns an empty text if one is invalid. */
    private static String decoded(String segment) {
        try {
            return URLDecoder.decode(segment, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException malformed) {
            return "";
        }
    }

    /** Returns the refusal of a WebSocket. An accepted one has no result, because the proxy has nothing left to send. */
    private Future<ProxyResponse> upgrade(ProxyContext context, ServiceAddress service) {
        AtomicBoolean sent = new AtomicBoolean();
        return context.client()
                .request(new RequestOptions().setServer(service))
                .compose(request -> {
                    sent.set(true);
                    return WebSocketTunnel.open(context.request(), withHostOfClient(context, request));
                })
                .compose(response -> {
                    resolver.reportStatus(service, response);
                    if (response.statusCode() == WebSocketTunnel.SWITCHING_PROTOCOLS) {
                        WebSocketTunnel.join(context.request().proxiedRequest(), response);
                        return Promise.<ProxyResponse>promise().future();
                    }
                    return WebSocketTunnel.refusal(context.request(), response);
                })
                .recover(failure -> respond(context, problem(service, sent.get(), failure)));
    }

    /** Instances build redirects and links from the Host header. */
    private static HttpClientRequest withHostOfClient(ProxyContext context, HttpClientRequest request) {
        HostAndPort host = context.request().proxiedRequest().authority();
        return host == null ? request : request.authority(host);
    }

    private Future<ProxyResponse> send(ProxyContext context, ServiceAddress service, boolean hasBody) {
        RequestOptions options = new RequestOptions().setServer(service);
        HttpServerResponse toClient = context.request().proxiedRequest().response();
        AtomicBoolean sent = new AtomicBoolean();
        Function<HttpClientRequest, Future<ProxyResponse>> sender = request -> {
            if (toClient.closed()) {
                // Nothing would cancel this request later, and a response may take any time.
                request.exceptionHandler(reset -> {}).reset();
                return Future.failedFuture(CLIENT_CLOSED);
            }
            sent.set(true);
            // The response fails too, so Vert.x need not log each lost connection.
            request.exceptionHandler(lost -> {});
            // The resolver would take the closed connection of the client for one of the instance, and retry.
            return context.request()
                    .send(withHostOfClient(context, request))
                    .recover(failure ->
                            toClient.closed() ? Future.failedFuture(CLIENT_CLOSED) : Future.failedFuture(failure));
        };
        Future<ProxyResponse> received = hasBody
                ? context.client().request(options).compose(sender)
                : resolver.send(context.client(), options, sender);
        return received.map(response -> {
                    resolver.reportStatus(service, response.proxiedResponse());
                    return forwardable(context, response);
                })
                .recover(failure -> respond(context, problem(service, sent.get(), failure)));
    }

    /**
     * Returns the response without hop-by-hop headers.
     *
     * @throws IllegalStateException if the response cannot be forwarded
     */
    private ProxyResponse forwardable(ProxyContext context, ProxyResponse response) {
        boolean encoded = response.headers().getAll("transfer-encoding").stream()
                .anyMatch(coding -> !coding.equalsIgnoreCase("chunked") && !coding.equalsIgnoreCase("identity"));
        if (encoded || response.getStatusCode() < 200) {
            response.proxiedResponse().exceptionHandler(reset -> {});
            response.proxiedResponse().request().exceptionHandler(reset -> {}).reset();
            throw new IllegalStateException(
                    encoded ? "unsupported transfer encoding" : "unexpected status " + response.getStatusCode());
        }
        HopByHopHeaders.remove(response.headers());
        Body body = response.getBody();
        if (response.getStatusCode() == NOT_MODIFIED && body.length() < 0) {
            // The proxy would announce a chunked body, and some clients would wait for it.
            body.stream().resume();
            return response.setBody(null);
        }
        InstanceBody stream = new InstanceBody(body.stream(), cause -> responseTruncated(context, cause));
        response.setBody(Body.body(stream, body.length(), body.mediaType()));
        return response;
    }

    /**
     * Handles a truncated response of the instance. The client gets an error response if nothing was sent yet,
     * otherwise a stream reset.
     */
    private void responseTruncated(ProxyContext context, Throwable cause) {
        HttpServerResponse response = context.request().proxiedRequest().response();
        if (response.ended() || response.closed()) {
            return;
        }
        stats.problems.increment();
        if (response.headWritten()) {
            response.reset(HTTP2_INTERNAL_ERROR);
            return;
        }
        response.headers().clear();
        response.setChunked(false).setStatusMessage("Bad Gateway");
        new GatewayProblem(502, "No response", "the response was truncated: " + cause.getMessage())
                .send(context.request().proxiedRequest());
    }

    /**
     * Sends the headers of a streaming response before its body begins, because clients of an event stream wait for
     * them.
     */
    @Override
    public Future<Void> handleProxyResponse(ProxyContext context) {
        Body body = context.response().getBody();
        HttpServerResponse response = context.request().proxiedRequest().response();
        Future<Void> sent = context.sendResponse();
        if (body != null && body.length() < 0 && !sent.isComplete()) {
            vertx.setTimer(HEADERS_DELAY_MS, id -> {
                if (!response.headWritten() && !response.ended() && !response.closed()) {
                    response.writeHead();
                }
            });
        }
        return sent;
    }

    /** An HTTP/2 request that has ended must not be resumed. */
    private static void discardBody(HttpServerRequest request) {
        if (!request.isEnded()) {
            request.resume();
        }
    }

    private static GatewayProblem problem(ServiceAddress service, boolean sent, Throwable failure) {
        String detail = service.name() + ": " + failure.getMessage();
        if (failure instanceof NoEndpointsException) {
            return new GatewayProblem(503, "Service unavailable", detail);
        }
        return new GatewayProblem(502, sent ? "No response" : "Cannot connect", detail);
    }

    private Future<ProxyResponse> respond(ProxyContext context, GatewayProblem problem) {
        stats.problems.increment();
        discardBody(context.request().proxiedRequest());
        boolean head = HttpMethod.HEAD.equals(context.request().getMethod());
        return Future.succeededFuture(context.request()
                .response()
                .setStatusCode(problem.status())
                .setBody(head ? null : Body.body(problem.body(), MediaType.parse(GatewayProblem.MEDIA_TYPE))));
    }

    private static boolean hasBody(HttpServerRequest request) {
        String length = request.getHeader("content-length");
        return request.getHeader("transfer-encoding") != null || (length != null && !length.equals("0"));
    }

    private static int pathSegmentEnd(String uri) {
        int end = 1;
        while (end < uri.length() && uri.charAt(end) != '/' && uri.charAt(end) != '?') {
            end++;
        }
        return Math.min(end, uri.length());
    }
}
