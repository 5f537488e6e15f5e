package dev.rollcall.agent.transport.http.request;

import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends HTTP requests to the member that a client agent uses. Each has a connection of its own, so that a slow reader delays no
 * other. Thread-safe.
 */
public final class VoterClient {
    /** Route of the search for instances. */
    public static final String SEARCH_PATH = "/v1/instances/search";

    private static final int CONNECT_TIMEOUT_MS = 2_000;
    /** Thousands of agents must not keep connections that they seldom need. */
    private static final int IDLE_SECONDS = 5;

    private static final long FAILOVER_CHECK_MS = 1_000;
    private static final long WITHOUT_ROUTE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Vertx vertx;
    private final Supplier<@Nullable String> member;
    private final @Nullable TlsCredentials tls;
    private final int maxRequests;
    private final Supplier<@Nullable String> token;
    private final Map<Boolean, HttpClientAgent> clients = new HashMap<>();
    /** When a route was found to be missing: at etcd, or at a port without HTTP. */
    private final Map<Boolean, Long> missing = new ConcurrentHashMap<>();

    /**
     * @param member returns the endpoint that is in use; null if there is none
     * @param tls certificates for the members
     * @param token returns that of this agent, for voters whose lookups need read permission
     */
    public VoterClient(
            Vertx vertx,
            Supplier<@Nullable String> member,
            @Nullable TlsCredentials tls,
            int maxRequests,
            Supplier<@Nullable String> token) {
        this.token = token;
        this.vertx = vertx;
        this.member = member;
        this.tls = tls;
        this.maxRequests = maxRequests;
    }

    public int maxRequests() {
        return maxRequests;
    }

    /**
     * Sends a request, which is reset when the agent moves to another member. Fails if no voter responds to it.
     *
     * @param timeoutMs limit of the time until the response begins
     * @param advancing whether the response is worth waiting for, although the agent has moved
     * @param onSent receives the request, to reset it
     * @return a paused response, which has to be read or reset
     */
    public Future<HttpClientResponse> send(
            HttpMethod method,
            String uri,
            MultiMap headers,
            long timeoutMs,
            BooleanSupplier advancing,
            Consumer<HttpClientRequest> onSent) {
        String current = member.get();
        boolean search = uri.startsWith(SEARCH_PATH);
        Long since = missing.get(search);
        if (current == null || (since != null && System.nanoTime() - since < WITHOUT_ROUTE_NANOS)) {
            return Future.failedFuture(new RejectedException(503, "no voter answers queries"));
        }
        StoreEndpoint endpoint = StoreEndpoint.parse(current);
        RequestOptions options = new RequestOptions()
                .setMethod(method)
                .setHost(endpoint.host())
                .setPort(endpoint.port())
                .setURI(uri)
                .setHeaders(headers)
                .setIdleTimeout(timeoutMs);
        String own = token.get();
        if (own != null) {
            options.putHeader(HttpHeaders.AUTHORIZATION, "Bearer " + own);
        }
        return client(endpoint.tls()).request(options).compose(request -> {
            long timer = vertx.setPeriodic(FAILOVER_CHECK_MS, id -> {
                if (!current.equals(member.get()) && !advancing.getAsBoolean()) {
                    vertx.cancelTimer(id);
                    request.reset();
                }
            });
            // Its response fails, too.
            onSent.accept(request.exceptionHandler(cause -> {}));
            return request.send().onFailure(cause -> vertx.cancelTimer(timer)).map(response -> {
                response.exceptionHandler(cause -> {}).pause().end().onComplete(ended -> vertx.cancelTimer(timer));
                if (response.statusCode() == 404 || response.statusCode() == 421) {
                    missing.put(search, System.nanoTime());
                    response.resume();
                    throw new RejectedException(503, current + " does not answer queries");
                }
                if (response.statusCode() == 401 || response.statusCode() == 403) {
                    response.resume();
                    throw new RejectedException(503, current + " refuses the user of this agent");
                }
                return response;
            });
        });
    }

    /** Returns the body of a response with status 200. */
    public Future<Buffer> get(String uri, long timeoutMs) {
        return send(HttpMethod.GET, uri, MultiMap.caseInsensitiveMultiMap(), timeoutMs, () -> false, request -> {})
                .compose(response -> response.resume().body().expecting(body -> response.statusCode() == 200));
    }

    private synchronized HttpClientAgent client(boolean encrypted) {
        return clients.computeIfAbsent(encrypted, ssl -> {
            HttpClientOptions http = new HttpClientOptions()
                    .setConnectTimeout(CONNECT_TIMEOUT_MS)
                    .setKeepAliveTimeout(IDLE_SECONDS)
                    .setSsl(ssl);
            if (ssl && tls != null) {
                tls.applyTo(http);
            }
            // One more for the searches of this agent.
            return vertx.createHttpClient(http, new PoolOptions().setHttp1MaxSize(maxRequests + 1));
        });
    }
}
