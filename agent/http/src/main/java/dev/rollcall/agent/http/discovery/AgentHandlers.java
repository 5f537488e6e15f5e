package dev.rollcall.agent.http.discovery;

import dev.rollcall.agent.access.Gate;
import dev.rollcall.agent.access.LocalViews;
import dev.rollcall.agent.access.Permit;
import dev.rollcall.agent.access.ReadScope;
import dev.rollcall.agent.access.Refusals;
import dev.rollcall.agent.catalog.Catalog;
import dev.rollcall.agent.http.ListResponses;
import dev.rollcall.agent.http.Parameters;
import dev.rollcall.agent.http.Problem;
import dev.rollcall.agent.http.request.ApiRequest;
import dev.rollcall.agent.registration.Registrar;
import dev.rollcall.net.text.Labels;
import dev.rollcall.registry.Registry;
import dev.rollcall.registry.local.DrainCancelledException;
import dev.rollcall.registry.local.Handover;
import dev.rollcall.registry.local.LocalServices;
import dev.rollcall.registry.table.EndpointTable;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;

/** Handlers for the local services of this agent: status, draining and handover. */
final class AgentHandlers {
    static final int MAX_BODY_BYTES = 16 * 1024;
    private static final List<String> DRAIN_FIELDS = List.of("service", "undo", "untilRestart");
    private static final List<String> HANDOVER_FIELDS = List.of("for", "undo");

    private final LocalServices services;
    private final EndpointTable table;
    private final AgentView agent;
    private final Catalog catalog;
    private final Gate gate;
    private final Registrar registrar;
    private final ListResponses responses;

    /** @param responses without a limit of its own */
    AgentHandlers(
            Registry registry,
            Registrar registrar,
            AgentView agent,
            Catalog catalog,
            ListResponses responses,
            Gate gate) {
        this.gate = gate;
        this.registrar = registrar;
        this.responses = responses;
        this.services = registry.services();
        this.table = registry.table();
        this.agent = agent;
        this.catalog = catalog;
    }

    void show(RoutingContext context) {
        ReadScope scope = ReadScope.of(ApiRequest.of(context));
        LocalViews.of(ApiRequest.of(context), services, gate)
                .compose(local -> scope.filter(gate.refusals().registrations(), Refusals.Registration::service)
                        .compose(refused -> scope.coversAll().onSuccess(readsAll -> {
                            ListBody<?> body = ResponseBodies.agent(
                                    agent,
                                    table,
                                    catalog.status(),
                                    services.checkProblems().current(),
                                    local,
                                    gate,
                                    refused);
                            // The warnings name services.
                            body = body.put(
                                    "warnings", readsAll ? gate.tolerated().toJson() : new JsonArray());
                            JsonObject xds = agent.xds().apply(readsAll);
                            DiscoveryRoutes.jsonHead(context);
                            responses.send(context, (xds == null ? body : body.put("xds", xds)).parts("", ""));
                        })))
                .onFailure(context::fail);
    }

    void drain(RoutingContext context, Buffer received) {
        RequestBody body = RequestBody.parse(received.length() == 0 ? Buffer.buffer("{}") : received, DRAIN_FIELDS);
        if (DRAIN_FIELDS.stream().anyMatch(body::isNull)) {
            throw RequestBody.invalid("a field is null: give it a value, or leave it out");
        }
        boolean wait = Parameters.exactFlag(context, "wait");
        String service = body.has("service") ? Labels.of(body.text("service")) : null;
        Registrar.Drain kind = body.flag("untilRestart") ? Registrar.Drain.UNTIL_RESTART : Registrar.Drain.LASTING;
        registrar
                .drain(
                        Permit.of(ApiRequest.of(context)),
                        service,
                        body.flag("undo") ? Registrar.Drain.NONE : kind,
                        wait)
                .onSuccess(local -> DiscoveryRoutes.json(context, ResponseBodies.drained(local)))
                .onFailure(cause -> sendError(context, cause));
    }

    void handover(RoutingContext context, Buffer received) {
        RequestBody body = RequestBody.parse(received.length() == 0 ? Buffer.buffer("{}") : received, HANDOVER_FIELDS);
        if (context.queryParams().contains("for") || (body.flag("undo") && body.has("for"))) {
            throw RequestBody.invalid("send the body {\"for\":\"60s\"}, {\"undo\":true}, or none");
        }
        Duration time = body.duration("for", Handover.DEFAULT_TIME);
        Permit.of(ApiRequest.of(context))
                .requireAgent()
                .compose(owner -> {
                    JsonObject result = JsonObject.of("agent", agent.id());
                    return body.flag("undo")
                            ? services.handover().cancel().map(result)
                            : services.handover().announce(time).map(until -> result.put("until", until.toString()));
                })
                .onComplete(result -> DiscoveryRoutes.json(context, result), context::fail);
    }

    private static void sendError(RoutingContext context, Throwable cause) {
        if (cause instanceof DrainCancelledException) {
            Problem.send(context, 409, "draining was cancelled by another request");
        } else if (cause instanceof TimeoutException) {
            Problem.send(
                    context,
                    503,
                    "the store has not confirmed the change yet; the agent retries until the store is available");
        } else {
            context.fail(cause);
        }
    }
}
