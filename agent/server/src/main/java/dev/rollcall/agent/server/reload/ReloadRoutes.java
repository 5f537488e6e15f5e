package dev.rollcall.agent.server.reload;

import dev.rollcall.agent.adapters.consul.http.request.CommonParameters;
import dev.rollcall.agent.adapters.consul.http.request.ConsulResponse;
import dev.rollcall.agent.adapters.http.discovery.ApiRoutes;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.transport.http.CrossOriginFilter;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.Problem;
import dev.rollcall.agent.transport.http.RequestFailures;
import dev.rollcall.agent.transport.http.body.BodyReader;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.registry.platform.settings.ConfigException;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;

/** {@code /v1/agent/reload}: POST has the errors of our API, and PUT those of Consul's. */
public record ReloadRoutes(Reloader reloader, Gate gate) {
    private static final String PATH = "/v1/agent/reload";

    public void mountOn(Router router) {
        ApiRoutes api = new ApiRoutes(router, gate, failure(Problem::send));
        api.change(HttpMethod.POST, PATH, Parameters.NONE, this::reload);
        router.put(PATH)
                .failureHandler(failure(ConsulResponse::error))
                .handler(new CrossOriginFilter(ConsulResponse::error))
                .handler(ApiRequest.handler(gate::identifyWriter))
                .handler(context -> {
                    CommonParameters.checkChange(context);
                    BodyReader.requireNone(context);
                })
                .handler(this::reload);
        api.refuseOthers(PATH, "POST, PUT");
    }

    private static Handler<RoutingContext> failure(RequestFailures.ErrorResponse errors) {
        return context -> RequestFailures.respond(context, context.failure(), 0, errors);
    }

    private void reload(RoutingContext context) {
        Permit.of(ApiRequest.of(context))
                .requireAgent()
                .compose(owner -> VertxEventLoop.completeOn(context.vertx().getOrCreateContext(), reloader.reload()))
                .onSuccess(result -> ConsulResponse.json(
                        context,
                        new JsonObject()
                                .put("added", result.services().added())
                                .put("changed", result.services().changed())
                                .put("removed", result.services().removed())
                                .put("warnings", result.warnings())))
                .onFailure(cause -> context.fail(
                        cause instanceof ConfigException invalid ? new RejectedException(400, invalid.line()) : cause));
    }
}
