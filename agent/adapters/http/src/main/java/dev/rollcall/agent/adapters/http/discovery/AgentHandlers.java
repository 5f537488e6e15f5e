package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.LocalViews;
import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.access.Refusals;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.CatalogStatus;
import dev.rollcall.agent.discovery.catalog.RegistryCapacity;
import dev.rollcall.agent.discovery.registration.Registrar;
import dev.rollcall.agent.transport.http.ListResponses;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.Problem;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.checks.ProbeProblems;
import dev.rollcall.registry.core.register.DrainCancelledException;
import dev.rollcall.registry.core.register.Handover;
import dev.rollcall.registry.core.register.LocalService;
import dev.rollcall.registry.core.table.TableStatus;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;

/**
 * Handlers for the local services of this agent: status, draining and handover.
 *
 * @param responses without a limit of its own
 */
record AgentHandlers(
        DiscoveryRoutes.Views views,
        Registrar registrar,
        AgentView agent,
        Catalog catalog,
        ListResponses responses,
        Gate gate) {
    static final int MAX_BODY_BYTES = 16 * 1024;
    private static final List<String> DRAIN_FIELDS = List.of("service", "undo", "untilRestart");
    private static final List<String> HANDOVER_FIELDS = List.of("for", "undo");

    void show(RoutingContext context) {
        ReadScope scope = ReadScope.of(ApiRequest.of(context));
        LocalViews.of(ApiRequest.of(context), views.instances(), gate)
                .compose(local -> scope.filter(gate.refusals().registrations(), Refusals.Registration::service)
                        .compose(refused -> scope.coversAll().onSuccess(readsAll -> {
                            ListBody<?> body = describe(local, refused);
                            JsonObject xds = agent.xds().apply(readsAll);
                            DiscoveryRoutes.jsonHead(context);
                            responses.send(context, (xds == null ? body : body.put("xds", xds)).parts("", ""));
                        })))
                .onFailure(context::fail);
    }

    private ListBody<LocalService> describe(List<LocalService> local, List<Refusals.Registration> refused) {
        TableStatus table = views.table();
        CatalogStatus index = catalog.status();
        ProbeProblems.Current checkProblem = views.checkProblems().current();
        JsonObject ofCatalog = JsonObject.of("state", index.state().text())
                .put("instances", index.instances())
                .put("bytes", index.bytes())
                .put("problem", index.problem());
        JsonObject ofTable = JsonObject.of("holds", table.holdsAll() ? "all" : "used")
                .put("services", table.heldServices())
                .put("bytes", table.heapBytes())
                .put("limitBytes", table.maxBytes());
        JsonObject head = JsonObject.of("id", agent.id(), "role", agent.role())
                .put("upstream", agent.upstream().get())
                .put("checkProblem", checkProblem == null ? null : checkProblem.text())
                .put("datacenter", views.site().datacenter())
                .put("siteProblem", views.site().refusal())
                .put("catalog", ofCatalog)
                .put("table", ofTable);
        if (agent.holdsStore().getAsBoolean()) {
            long limit = RegistryCapacity.of(table);
            head.put("capacity", JsonObject.of("instances", table.ordinaryInstances(), "limit", limit));
        }
        boolean authentication = gate.isAuthenticationEnabled();
        head.put("authentication", authentication);
        List<String> open = agent.security()
                .open(agent.holdsStore().getAsBoolean(), agent.upstream().get());
        // An agent that has not reached the store does not know whether authentication is enabled.
        if (!authentication && !open.isEmpty() && table.ready().succeeded()) {
            head.put("open", new JsonArray(open));
        }
        agent.security().trust().addTo(head);
        if (!refused.isEmpty()) {
            JsonArray refusals = new JsonArray();
            refused.forEach(one -> refusals.add(JsonObject.of("service", one.service(), "refusal", one.reason())
                    .put("time", one.time().toString())));
            head.put("refusals", refusals);
        }
        return new ListBody<>(head, "services", local, ResponseBodies::localService);
    }

    void drain(RoutingContext context, Buffer received) {
        RequestBody body = RequestBody.parse(received, DRAIN_FIELDS);
        if (DRAIN_FIELDS.stream().anyMatch(body::isNull)) {
            throw RequestBody.invalid("a field is null: give it a value, or leave it out");
        }
        if (body.flag("undo") && body.flag("untilRestart")) {
            throw RequestBody.invalid("undo ends every drain: remove untilRestart");
        }
        boolean wait = Parameters.exactFlag(context, "wait");
        String service = body.has("service") ? Labels.of(body.text("service")) : null;
        Registrar.Drain kind = body.flag("untilRestart") ? Registrar.Drain.UNTIL_RESTART : Registrar.Drain.LASTING;
        Permit permit = Permit.of(ApiRequest.of(context));
        registrar
                .drain(permit, service, body.flag("undo") ? Registrar.Drain.NONE : kind, wait)
                .onSuccess(local -> DiscoveryRoutes.json(context, ResponseBodies.drained(local)))
                .onFailure(cause -> sendError(context, cause));
    }

    void handover(RoutingContext context, Buffer received) {
        RequestBody body = RequestBody.parse(received, HANDOVER_FIELDS);
        if (body.flag("undo") && body.has("for")) {
            throw RequestBody.invalid("send the body {\"for\":\"60s\"}, {\"undo\":true}, or none");
        }
        Duration time = body.duration("for", Handover.DEFAULT_TIME);
        Handover handover = views.handover();
        JsonObject named = JsonObject.of("agent", agent.id());
        Permit.of(ApiRequest.of(context))
                .requireAgent()
                .compose(owner -> body.flag("undo")
                        ? handover.cancel().map(named)
                        : handover.announce(time).compose(until -> withWarnings(named.put("until", until.toString()))))
                .onComplete(result -> DiscoveryRoutes.json(context, result), context::fail);
    }

    private Future<JsonObject> withWarnings(JsonObject announced) {
        return agent.handoverWarnings()
                .get()
                .map(lines -> lines.isEmpty() ? announced : announced.put("warnings", lines));
    }

    private static void sendError(RoutingContext context, Throwable cause) {
        if (cause instanceof DrainCancelledException) {
            Problem.send(context, 409, "draining was cancelled by another request");
        } else if (cause instanceof TimeoutException) {
            String text = "the store has not confirmed the change yet; the agent retries until the store is available";
            Problem.send(context, 503, text);
        } else {
            context.fail(cause);
        }
    }
}
