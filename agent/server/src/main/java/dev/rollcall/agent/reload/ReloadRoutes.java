package dev.rollcall.agent.reload;

import dev.rollcall.agent.api.http.AllowedMethods;
import dev.rollcall.agent.api.http.CrossOriginFilter;
import dev.rollcall.agent.api.http.Problem;
import dev.rollcall.agent.api.http.RequestFailures;
import dev.rollcall.agent.api.http.body.BodyMemory;
import dev.rollcall.agent.api.http.body.BodyReader;
import dev.rollcall.agent.api.http.body.RejectedException;
import dev.rollcall.agent.api.http.request.ApiRequest;
import dev.rollcall.agent.base.ConfigException;
import dev.rollcall.agent.base.store.ContextLoop;
import dev.rollcall.agent.consul.http.common.ConsulResponse;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.Permit;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;

/** {@code /v1/agent/reload}: POST has the errors of our API, and PUT those of Consul's. */
public record ReloadRoutes(Reloader reloader, Gate gate) {
    private static final String PATH = "/v1/agent/reload";

    /** Some clients send {@code {}} or {@code null} for no body. */
    private static final int MAX_BODY_BYTES = 4;

    private static final int TOO_LARGE = 413;

    public void mountOn(Router router) {
        mount(router, HttpMethod.POST, Problem::send);
        mount(router, HttpMethod.PUT, ConsulResponse::error);
        router.route(PATH).handler(AllowedMethods.refuse("POST, PUT", Problem::send));
    }

    private void mount(Router router, HttpMethod method, RequestFailures.ErrorResponse errors) {
        router.route(method, PATH)
                .failureHandler(context -> RequestFailures.respond(context, context.failure(), 0, errors))
                .handler(new CrossOriginFilter(errors))
                .handler(ApiRequest.handler(gate::identifyWriter))
                .handler(this::refuseBody)
                .handler(this::reload);
    }

    private void refuseBody(RoutingContext context) {
        String reason = "a reload takes no body: it reads the --services-file and --config-dir of the agent";
        new BodyReader(new BodyMemory(Long.MAX_VALUE), MAX_BODY_BYTES)
                .read(context, body -> Future.succeededFuture())
                .onSuccess(none -> context.next())
                .onFailure(cause -> context.fail(
                        cause instanceof RejectedException rejected && rejected.status() == TOO_LARGE
                                ? new RejectedException(400, reason)
                                : cause));
    }

    private void reload(RoutingContext context) {
        Permit.of(ApiRequest.of(context))
                .requireAgent()
                .compose(owner -> ContextLoop.completeOn(context.vertx().getOrCreateContext(), reloader.reload()))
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
