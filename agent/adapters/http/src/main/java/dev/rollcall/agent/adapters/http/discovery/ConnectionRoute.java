package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.discovery.registration.Registrar;
import dev.rollcall.agent.transport.http.ClientDisconnect;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The route that the process of an instance keeps open, so that the agent notices its crash. The response is an event stream with
 * comments only, which keep proxies from closing it as idle.
 *
 * @param streams the number of open event streams. This route leaves half of their limit to subscribers
 */
record ConnectionRoute(Registrar registrar, Gate gate, AtomicInteger streams, DiscoveryRoutes.Limits limits) {
    private static final String PATH = "/v1/services/:name/instances/:id/connection";

    void mountOn(Router router) {
        ApiRoutes api = ApiRoutes.ofInstances(router, gate);
        api.change(HttpMethod.GET, PATH, Parameters.NONE, this::open);
        api.refuseOthers(PATH, "GET");
    }

    private void open(RoutingContext context) {
        Permit permit = Permit.of(ApiRequest.of(context));
        String service = DiscoveryRoutes.serviceOf(context);
        Context loop = context.vertx().getOrCreateContext();
        Promise<Void> ended = Promise.promise();
        Runnable disconnect = () -> loop.runOnContext(task -> ended.tryComplete());
        ended.future().onComplete(done -> streams.decrementAndGet());
        admit().compose(admitted -> registrar.connect(permit, service, context.pathParam("id"), disconnect))
                .onSuccess(onClosed -> hold(context, ended, onClosed))
                .onFailure(cause -> {
                    ended.tryComplete();
                    context.fail(cause);
                });
    }

    /** Counts the stream, also if it is refused. */
    private Future<Void> admit() {
        int max = limits.streams() / 2;
        if (streams.incrementAndGet() <= max) {
            return Future.succeededFuture();
        }
        String text = "too many event streams for a connection of an instance (limit " + max + ")";
        return Future.failedFuture(new RejectedException(429, text + ": give the agent more memory or open files"));
    }

    private void hold(RoutingContext context, Promise<Void> ended, Runnable onClosed) {
        HttpServerResponse response = context.response();
        long heartbeat = context.vertx().setPeriodic(limits.heartbeatMs(), id -> {
            if (!response.writeQueueFull()) {
                response.write(":\n\n");
            }
        });
        ended.future().onComplete(done -> {
            context.vertx().cancelTimer(heartbeat);
            onClosed.run();
            // Clients such as curl retry only a response that has failed.
            response.reset();
        });
        ClientDisconnect.handle(response, ended::tryComplete);
        if (!ended.future().isComplete()) {
            DiscoveryRoutes.uncached(context, "text/event-stream")
                    .putHeader("X-Accel-Buffering", "no") // nginx would hold back the response
                    .setChunked(true)
                    .write(": connected\n\n");
        }
    }
}
