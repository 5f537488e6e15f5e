package dev.rollcall.registry.resolver;

import dev.rollcall.client.balance.Retries;
import dev.rollcall.client.balance.ServiceHealth;
import dev.rollcall.client.wire.ConnectProbe;
import io.netty.channel.ConnectTimeoutException;
import io.vertx.core.Future;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClosedException;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.http.StreamResetException;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;

/** The attempts of one request to a service. */
final class RetriedRequest {
    private final RollcallResolver resolver;
    private final HttpClient client;
    private final ServiceAddress service;
    private final Retries retries;

    /** Whether the client has the resolver's connect timeout. Only then are probes used, which have the same one. */
    private final boolean shortTimeout;

    RetriedRequest(RollcallResolver resolver, HttpClient client, RequestOptions options, boolean shortTimeout) {
        this.resolver = resolver;
        this.client = client;
        this.service = (ServiceAddress) options.getServer();
        this.shortTimeout = shortTimeout;
        long waitMs = ownTimeoutMs(options) > 0 ? ownTimeoutMs(options) : HttpClientOptions.DEFAULT_CONNECT_TIMEOUT;
        this.retries = shortTimeout ? new Retries(System.nanoTime(), waitMs) : new Retries();
    }

    /** Returns the time within which the application wants a connection for this request; 0 or less for none. */
    private static long ownTimeoutMs(RequestOptions options) {
        return options.getConnectTimeout() > 0 ? options.getConnectTimeout() : options.getTimeout();
    }

    /** Gets a connection. Nothing has been sent until then, so this is safe for any request. */
    Future<HttpClientRequest> connect(RequestOptions options) {
        // The caller may change its options for the next request before this one has failed.
        RequestOptions again = EndpointBalancer.forRetry(options);
        Supplier<Future<HttpClientRequest>> retry = () -> {
            resolver.options.observer().retried(service);
            if (shortTimeout && ownTimeoutMs(again) > 0) {
                long remainingMs = Math.max(1, retries.remainingMs(System.nanoTime()));
                return connect(new RequestOptions(again).setConnectTimeout(remainingMs));
            }
            return connect(again);
        };
        return client.request(options)
                .compose(
                        request -> shortTimeout ? probe(request, retry) : Future.succeededFuture(request),
                        failure -> mayConnectAgain(failure) ? retry.get() : Future.failedFuture(failure));
    }

    /** Returns the request, unless its host has vanished and another one is left to try. */
    private Future<HttpClientRequest> probe(HttpClientRequest request, Supplier<Future<HttpClientRequest>> retry) {
        ServiceTraffic traffic = resolver.traffic(service.name());
        ServiceTraffic.Server server = Optional.ofNullable(request.connection().remoteAddress())
                .flatMap(traffic::serverAt)
                .orElse(null);
        if (server == null) {
            return Future.succeededFuture(request);
        }
        int generation = server.health().generation();
        Future<ConnectProbe.Result> probed = server.probe().isDue()
                ? Future.fromCompletionStage(server.probe().connects(), resolver.vertx.getOrCreateContext())
                : Future.succeededFuture(ConnectProbe.Result.CONNECTED);
        return probed.compose(result -> {
            if (result == ConnectProbe.Result.TIMED_OUT) {
                traffic.health.connectTimedOut(server.health(), generation, System.nanoTime());
            } else if (result == ConnectProbe.Result.FAILED) {
                traffic.health.connectFailed(server.health(), generation, System.nanoTime());
            }
            // At a busy server, this connection may hold a place in the accept queue. So it is given up only a few
            // times.
            if (result != ConnectProbe.Result.CONNECTED && retries.afterConnectFailure(traffic.health)) {
                giveUp(request);
                return retry.get();
            }
            server.probe().requestStarted();
            request.response().onSuccess(response -> server.probe().responded());
            return Future.succeededFuture(request);
        });
    }

    /** A reset alone would return the connection to the pool, and a server with one worker would wait for its request. */
    private static void giveUp(HttpClientRequest request) {
        request.exceptionHandler(reset -> {});
        if (request.version() == HttpVersion.HTTP_2) {
            request.reset();
        } else {
            request.connection().close();
        }
    }

    /** Sends the request, and repeats an idempotent one once if its connection fails. */
    <T> Future<T> send(RequestOptions options, Function<HttpClientRequest, Future<T>> sender) {
        RequestOptions again = EndpointBalancer.forRetry(options);
        return client.request(options)
                .compose(request -> sender.apply(request).recover(failure -> {
                    // The sender can change the method of the options.
                    boolean safe = Retries.isIdempotent(request.getMethod().name());
                    if (!safe || !isInterruption(failure) || !retries.afterSentFailure(health(), System.nanoTime())) {
                        return Future.failedFuture(failure);
                    }
                    resolver.options.observer().retried(service);
                    return send(again, sender);
                }));
    }

    private boolean mayConnectAgain(Throwable failure) {
        if (failure instanceof ConnectTimeoutException) {
            return retries.afterConnectTimeout(health(), System.nanoTime());
        }
        if (failure instanceof IOException) {
            return retries.afterConnectFailure(health());
        }
        // A timeout of the request itself is the application's deadline.
        return !(failure instanceof NoEndpointsException || failure instanceof TimeoutException)
                && retries.afterUnsentFailure();
    }

    private ServiceHealth health() {
        return resolver.traffic(service.name()).health;
    }

    private static boolean isInterruption(Throwable failure) {
        return failure instanceof IOException
                || failure instanceof HttpClosedException
                || (failure instanceof StreamResetException && !EndpointBalancer.isCancelled(failure));
    }
}
