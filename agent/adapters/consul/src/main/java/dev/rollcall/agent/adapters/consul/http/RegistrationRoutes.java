package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.request.JsonBody;
import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.discovery.registration.Registrar;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import io.vertx.ext.web.RoutingContext;

/** Routes below {@code /v1/agent} that register services and checks with this agent, and change their status. */
final class RegistrationRoutes {
    private final Registrar registrar;
    private final String agent;

    /** @param agent name of this agent */
    RegistrationRoutes(Registrar registrar, String agent) {
        this.registrar = registrar;
        this.agent = agent;
    }

    void register(RoutingContext context) {
        ServiceDefinition definition = ServiceBody.parse(JsonBody.of(context), agent);
        boolean replace = Parameters.flag(context, "replace-existing-checks");
        Permit permit = permit(context);
        Future<?> registered = registrar
                .register(permit, definition, Registrar.IdScope.AGENT, !replace)
                .compose(found -> found.map(one -> ExternalRoutes.resetTags(registrar, permit, one))
                        .orElseGet(Future::succeededFuture));
        respond(context, registered);
    }

    void deregister(RoutingContext context) {
        respond(context, registrar.deregister(permit(context), null, context.pathParam("id")));
    }

    void maintenance(RoutingContext context) {
        String id = context.pathParam("id");
        respond(context, registrar.setMaintenance(permit(context), id, enable(context), reason(context)));
    }

    void agentMaintenance(RoutingContext context) {
        respond(context, registrar.setAgentMaintenance(permit(context), enable(context), reason(context)));
    }

    void registerCheck(RoutingContext context) {
        JsonBody body = JsonBody.of(context);
        String serviceId = body.text("ServiceID");
        if (body.text("Name").isEmpty()) {
            throw new InvalidServiceException("Missing check name");
        }
        CheckDefinition check = CheckBody.parse(body, body.text("Name"), "");
        respond(context, registrar.checks().add(permit(context), serviceId, check));
    }

    void deregisterCheck(RoutingContext context) {
        respond(context, registrar.checks().remove(permit(context), context.pathParam("id")));
    }

    /** Sets the status of a TTL check, with the parameter {@code note} as its output. */
    void report(RoutingContext context, Status status) {
        report(context, status, context.request().getParam("note", ""));
    }

    void update(RoutingContext context) {
        JsonBody body = JsonBody.of(context);
        String status = body.text("Status");
        if (!Check.BY_SEVERITY.contains(status)) {
            throw new InvalidServiceException("Invalid check status: use passing, warning or critical");
        }
        String output = body.text("Output");
        body.refuseUnread();
        report(context, Status.parse(status), output);
    }

    private void report(RoutingContext context, Status status, String output) {
        respond(context, registrar.checks().report(permit(context), context.pathParam("id"), status, output));
    }

    private static String reason(RoutingContext context) {
        return context.request().getParam("reason", "");
    }

    private static boolean enable(RoutingContext context) {
        if (context.request().getParam("enable", "").isEmpty()) {
            throw new InvalidServiceException("Missing value for enable");
        }
        return Parameters.flag(context, "enable");
    }

    /** Sends an empty response when a change is done, or its error. */
    private static void respond(RoutingContext context, Future<?> change) {
        change.onSuccess(ignored -> context.response().end()).onFailure(context::fail);
    }

    private static Permit permit(RoutingContext context) {
        return Permit.of(ApiRequest.of(context));
    }
}
