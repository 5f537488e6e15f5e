package dev.rollcall.agent.http.consul;

import dev.rollcall.agent.access.Gate;
import dev.rollcall.agent.access.LocalViews;
import dev.rollcall.agent.http.Bodies;
import dev.rollcall.agent.http.ListResponses;
import dev.rollcall.agent.http.body.RejectedException;
import dev.rollcall.agent.http.consul.TableQueries.Elements;
import dev.rollcall.agent.http.consul.common.ConsulResponse;
import dev.rollcall.registry.dns.DerivedLabel;
import dev.rollcall.registry.local.LocalService;
import dev.rollcall.registry.local.LocalServices;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** Routes below {@code /v1/agent} that read the services of this agent and their health. */
final class ServiceRoutes {
    private static final Elements<Local> SERVICES =
            new Elements<>(Schema.SERVICES, service -> service.entry().serviceJson());
    private static final Elements<Check> CHECKS = new Elements<>(Schema.CHECKS, Check::json);
    private static final String MAINTENANCE = "maintenance";
    /** As in Consul; 429 is a warning for load balancers and for Consul's HTTP checks. */
    private static final Map<String, Integer> HEALTH_STATUS =
            Map.of(Check.PASSING, 200, Check.WARNING, 429, Check.CRITICAL, 503, MAINTENANCE, 503);

    private final LocalServices services;
    private final TableQueries queries;
    private final AgentInfo agent;
    private final Gate gate;

    /** A local service. Its checks have their output, which is not in the catalog. */
    private record Local(ServiceEntry entry, List<Check> checks) {
        static Local of(LocalService service, String datacenter) {
            ServiceEntry entry = ServiceEntry.of(service.instance(), datacenter, 0);
            List<Check> checks = new ArrayList<>();
            for (Check check : entry.checks()) {
                if (service.checks().isEmpty() && !check.isMaintenance()) {
                    continue; // Clients that compare the checks with their own would deregister it.
                }
                checks.add(service.checks().stream()
                        .filter(view -> view.id().equals(check.id()))
                        .findFirst()
                        .map(view -> check.withOutput(view.description().notes(), view.output()))
                        .orElse(check));
            }
            return new Local(entry, checks);
        }

        String status() {
            return checks.stream().anyMatch(Check::isMaintenance) ? MAINTENANCE : Check.worst(checks);
        }
    }

    ServiceRoutes(LocalServices services, TableQueries queries, AgentInfo agent, Gate gate) {
        this.gate = gate;
        this.services = services;
        this.queries = queries;
        this.agent = agent;
    }

    void services(RoutingContext context) {
        local(
                context,
                all -> queries.select(
                        context,
                        SERVICES,
                        all::stream,
                        found -> sendById(
                                context, found, service -> service.entry().id(), this::agentService)));
    }

    void checks(RoutingContext context) {
        local(
                context,
                all -> queries.select(
                        context,
                        CHECKS,
                        () -> all.stream().flatMap(service -> service.checks().stream()),
                        found -> sendById(context, found, Check::id, Check::json)));
    }

    private <T> void sendById(
            RoutingContext context, Stream<T> found, Function<T, String> id, Function<T, JsonObject> json) {
        Set<String> ids = new HashSet<>();
        queries.send(
                context,
                new ListResponses.Format<T>(
                                "{",
                                "}",
                                element -> ConsulResponse.pieces(
                                        context, Json.encode(id.apply(element)) + ":", json.apply(element)))
                        .parts(found.filter(element -> ids.add(id.apply(element)))
                                .iterator()));
    }

    void service(RoutingContext context) {
        String id = context.pathParam("id");
        local(context, all -> {
            Local service = find(all, id).orElseThrow(() -> new RejectedException(404, "unknown service ID: " + id));
            ConsulResponse.json(context, agentService(service));
        });
    }

    void healthById(RoutingContext context) {
        String id = context.pathParam("id");
        local(context, all -> {
            Local service = find(all, id).orElse(null);
            if (service == null) {
                JsonObject body = JsonObject.of("AggregatedStatus", Check.CRITICAL, "Service", null, "Checks", null);
                notFound(context, "ServiceId " + id + " not found", body);
            } else {
                sendHealth(context, service.status(), "", List.of(service), "");
            }
        });
    }

    private static Optional<Local> find(List<Local> all, String id) {
        return all.stream().filter(service -> service.entry().id().equals(id)).findFirst();
    }

    /** The worst status of all instances of a service on this agent. */
    void healthByName(RoutingContext context) {
        String name = DerivedLabel.of(context.pathParam("name"));
        local(context, all -> {
            List<Local> found = new ArrayList<>();
            String worst = Check.PASSING;
            for (Local service : all) {
                if (service.entry().instance().service().equals(name)) {
                    found.add(service);
                    worst = rank(service.status()) > rank(worst) ? service.status() : worst;
                }
            }
            if (found.isEmpty()) {
                notFound(context, "ServiceName " + context.pathParam("name") + " Not Found", new JsonArray());
            } else {
                sendHealth(context, worst, "[", found, "]");
            }
        });
    }

    private static int rank(String status) {
        return List.of(Check.PASSING, Check.WARNING, Check.CRITICAL, MAINTENANCE)
                .indexOf(status);
    }

    private JsonObject health(Local service) {
        JsonArray checks = new JsonArray();
        service.checks().forEach(check -> checks.add(check.json()));
        return new JsonObject()
                .put("AggregatedStatus", service.status())
                .put("Service", agentService(service))
                .put("Checks", checks);
    }

    private void sendHealth(RoutingContext context, String status, String begin, List<Local> found, String end) {
        context.response().setStatusCode(HEALTH_STATUS.getOrDefault(status, 503));
        if (wantsText(context)) {
            context.response()
                    .putHeader(HttpHeaders.CONTENT_TYPE, "text/plain; charset=utf-8")
                    .end(Bodies.of(context, status));
        } else {
            queries.send(
                    context,
                    new ListResponses.Format<Local>(
                                    begin, end, service -> ConsulResponse.pieces(context, "", health(service)))
                            .parts(found.iterator()));
        }
    }

    private static void notFound(RoutingContext context, String text, Object body) {
        if (wantsText(context)) {
            ConsulResponse.error(context, 404, text);
        } else {
            context.response()
                    .setStatusCode(HttpResponseStatus.NOT_FOUND.code())
                    .putHeader("X-Consul-Reason", text.replaceAll("[^ -~]", "?"));
            ConsulResponse.json(context, body);
        }
    }

    private static boolean wantsText(RoutingContext context) {
        String accept = context.request().getHeader(HttpHeaders.ACCEPT);
        return "text".equals(context.request().getParam("format"))
                || (accept != null && accept.startsWith("text/plain"));
    }

    private JsonObject agentService(Local local) {
        JsonObject service = local.entry().serviceJson().put("Datacenter", agent.datacenter());
        List.of("Proxy", "Connect", "CreateIndex", "ModifyIndex").forEach(service::remove);
        return service;
    }

    private void local(RoutingContext context, Consumer<List<Local>> respond) {
        Function<LocalService, Local> local = service -> Local.of(service, agent.datacenter());
        TableQueries.read(
                context,
                LocalViews.of(context, services, gate),
                all -> respond.accept(all.stream().map(local).toList()));
    }
}
