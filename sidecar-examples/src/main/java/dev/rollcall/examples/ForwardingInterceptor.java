package dev.rollcall.examples;

import dev.rollcall.registry.resolver.NoEndpointsException;
import dev.rollcall.registry.resolver.RollcallResolver;
import dev.rollcall.registry.resolver.ServiceAddress;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.ConnectionPoolTooBusyException;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.RequestOptions;
import io.vertx.httpproxy.Body;
import io.vertx.httpproxy.MediaType;
import io.vertx.httpproxy.ProxyContext;
import io.vertx.httpproxy.ProxyInterceptor;
import io.vertx.httpproxy.ProxyRequest;
import io.vertx.httpproxy.ProxyResponse;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Forwards {@code /<service>/<rest>} as {@code /<rest>} to an instance of the service, and retries failed requests.
 *
 * <p>If no connection could be opened, nothing was sent, and any request may be retried on another instance. A request
 * that was sent without a response may have taken effect. It is retried only if its method is idempotent and it has no
 * body, because the body is not buffered.
 */
record ForwardingInterceptor(Vertx vertx, RollcallResolver resolver, boolean retries, GatewayStats stats)
        implements ProxyInterceptor {
    private static final int MAX_ATTEMPTS = 3;
    private static final long RETRY_DELAY_MS = 20;
    private static final long RESPONSE_TIMEOUT_MS = 30_000;
    private static final long HEADERS_DELAY_MS = 50;
    private static final long HTTP2_INTERNAL_ERROR = 2;
    private static final String ATTEMPTS_KEY = "try";

    private static final Set<HttpMethod> IDEMPOTENT = Set.of(
            HttpMethod.GET, HttpMethod.HEAD, HttpMethod.OPTIONS, HttpMethod.TRACE, HttpMethod.PUT, HttpMethod.DELETE);

    /** Retry state of one request. */
    private static final class Attempts {

        private final ServiceAddress service;
        private final boolean idempotent;
        private int count;
        private boolean connected;

        Attempts(ServiceAddress service, boolean idempotent) {
            this.service = service;
            this.idempotent = idempotent;
        }

        boolean mayRetry() {
            return count < MAX_ATTEMPTS && (!connected || idempotent);
        }
    }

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
        boolean hasBody = hasBody(request.proxiedRequest());
        if (!hasBody) {
            // Without a body the request can be sent more than once. The paused original request still has to be read
            // to its end.
            request.setBody(null);
            discardBody(request.proxiedRequest());
        }
        boolean idempotent = !hasBody && IDEMPOTENT.contains(request.getMethod());
        context.set(ATTEMPTS_KEY, new Attempts(ServiceAddress.of(name), idempotent));
        return send(context);
    }

    /** A target with parameters needs escapes: {@code db%3Fzone=a}. Returns an empty text if one is invalid. */
    private static String decoded(String segment) {
        try {
            return URLDecoder.decode(segment, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException malformed) {
            return "";
        }
    }

    /** Opens a connection to an instance; called by the proxy before it sends the request. */
    Future<HttpClientRequest> connect(ProxyContext context) {
        Attempts current = context.get(ATTEMPTS_KEY, Attempts.class);
        return context.client()
                .request(new RequestOptions().setServer(current.service).setIdleTimeout(RESPONSE_TIMEOUT_MS))
                .onSuccess(connected -> current.connected = true);
    }

    private Future<ProxyResponse> send(ProxyContext context) {
        Attempts current = context.get(ATTEMPTS_KEY, Attempts.class);
        current.count++;
        current.connected = false;
        return context.sendRequest()
                .map(response -> {
                    resolver.reportStatus(current.service, response.proxiedResponse());
                    return forwardable(context, response);
                })
                .recover(failure -> {
                    boolean noEndpoints = failure instanceof NoEndpointsException;
                    if (retries && !noEndpoints && current.mayRetry()) {
                        stats.retried.increment();
                        return current.connected ? sendAfterDelay(context) : send(context);
                    }
                    return respond(context, problem(current, failure));
                });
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

    /**
     * Retries after a delay. When a process exits, its connections close one after another, and an immediate retry
     * would probably use the next one.
     */
    private Future<ProxyResponse> sendAfterDelay(ProxyContext context) {
        return vertx.timer(RETRY_DELAY_MS, TimeUnit.MILLISECONDS).compose(v -> send(context));
    }

    private static GatewayProblem problem(Attempts failed, Throwable failure) {
        String detail = failed.service.name() + ": " + failure.getMessage();
        if (failure instanceof NoEndpointsException || failure instanceof ConnectionPoolTooBusyException) {
            return new GatewayProblem(503, "Service unavailable", detail);
        }
        return new GatewayProblem(502, failed.connected ? "No response" : "Cannot connect", detail);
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
