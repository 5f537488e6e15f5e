package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.query.Schema;
import dev.rollcall.agent.adapters.consul.http.query.TableQueries;
import dev.rollcall.agent.adapters.consul.http.query.TableQueries.Elements;
import dev.rollcall.agent.adapters.consul.http.request.BlockingParameters;
import dev.rollcall.agent.adapters.consul.http.request.ConsulResponse;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.LocalViews;
import dev.rollcall.agent.transport.http.Bodies;
import dev.rollcall.agent.transport.http.ListResponses;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.core.checks.CheckView;
import dev.rollcall.registry.core.register.LocalInstances;
import dev.rollcall.registry.core.register.LocalNode;
import dev.rollcall.registry.core.register.LocalService;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Routes below {@code /v1/agent} that read the services of this agent and their health. */
record ServiceRoutes(LocalInstances instances, LocalNode node, TableQueries queries, AgentInfo agent, Gate gate) {
    private static final String MAINTENANCE = "maintenance";
    /** As in Consul; 429 is a warning for load balancers and for Consul's HTTP checks. */
    private static final Map<String, Integer> HEALTH_STATUS =
            Map.of(Check.PASSING, 200, Check.WARNING, 429, Check.CRITICAL, 503, MAINTENANCE, 503);

    /** A local service. Its checks have their current output, which is not in the catalog. */
    private record Local(ServiceEntry entry, List<Check> checks, boolean ownAddress) {
        static Local of(LocalService service, String datacenter) {
            ServiceEntry entry = ServiceEntry.of(service.instance(), datacenter, 0);
            // Clients that compare the checks with their own would deregister one that stands for the status.
            List<Check> checks = entry.checks().stream()
                    .filter(check -> !service.instance().details().checks().isEmpty() || check.isMaintenance())
                    .map(check -> check.with(service.checks()))
                    .toList();
            // Only a client of Consul, whose labels depend on the agent, expects an empty address.
            boolean ofOwnApi = service.instance().id().equals(Labels.of(entry.id()));
            return new Local(entry, checks, service.ownAddress() || ofOwnApi);
        }

        String id() {
            return entry.id();
        }

        /** Includes those of the node. */
        List<Check> allChecks() {
            return Stream.concat(checks.stream(), storedChecks(entry.node())).toList();
        }

        static String status(List<Local> services) {
            List<Check> all =
                    services.stream().flatMap(one -> one.allChecks().stream()).toList();
            return all.stream().anyMatch(Check::isMaintenance) ? MAINTENANCE : Check.worst(all);
        }
    }

    /** As in Consul, an agent does not list the check of its own health. */
    private static Stream<Check> storedChecks(Node node) {
        return node.state().checks().stream().map(check -> Check.of(node, check));
    }

    void services(RoutingContext context) {
        Elements<Local> kind = new Elements<>(Schema.SERVICES, this::agentService, one -> one.entry.serviceJson());
        local(context, all -> sendById(context, kind, all.stream(), Local::id));
    }

    void checks(RoutingContext context) {
        Future<List<CheckView>> ofNode = gate.owned(ApiRequest.of(context), List.of(Nodes.SERVICE))
                .compose(owned -> owned.test(Nodes.SERVICE) ? node.checks() : Future.succeededFuture(List.of()));
        Consumer<List<CheckView>> respond = views -> local(context, all -> {
            Stream<Check> own = storedChecks(agent.node()).map(check -> check.with(views));
            Stream<Check> ofServices = all.stream().flatMap(service -> service.checks().stream());
            sendById(context, NodeRoutes.CHECKS, Stream.concat(own, ofServices), Check::id);
        });
        TableQueries.read(context, ofNode, respond);
    }

    /** Sends an object with sorted keys, as Go does. An id that is taken gets the name of its service as a prefix. */
    private <T> void sendById(RoutingContext context, Elements<T> kind, Stream<T> all, Function<T, String> id) {
        Function<T, JsonObject> json = kind.json();
        queries.select(context, kind, all, found -> {
            Map<String, T> byId = new TreeMap<>();
            found.forEach(one -> {
                if (byId.putIfAbsent(id.apply(one), one) != null) {
                    JsonObject shown = json.apply(one);
                    String service = shown.getString("Service", shown.getString("ServiceName"));
                    byId.putIfAbsent(service + "/" + id.apply(one), one);
                }
            });
            ListResponses.Format<String> format = new ListResponses.Format<>(
                    "{",
                    "}",
                    key -> ConsulResponse.pieces(
                            RequestHead.of(context), Json.encode(key) + ":", json.apply(byId.get(key))));
            queries.send(context, format, byId.keySet().stream());
        });
    }

    /** With the parameter {@code hash}, it waits until the service has another {@code ContentHash}. */
    void service(RoutingContext context) {
        String known = context.request().getParam("hash", "");
        long timeoutMs = known.isEmpty() ? 0 : BlockingParameters.parse(context).timeoutMs();
        withService(context, service -> {
            if (!hash(service).equals(known)) {
                send(context, service);
                return;
            }
            ServiceInstance instance = service.entry().instance();
            Supplier<Future<Boolean>> unchanged = () -> instances
                    .find(instance.service(), instance.id())
                    .map(found -> found.isPresent() && known.equals(hash(Local.of(found.get(), agent.datacenter()))));
            Lookup lookup = queries.lookup();
            UnaryOperator<Runnable> subscribe = wake -> lookup.observe(
                    instance.service(),
                    (view, reset) -> unchanged.get().expecting(same -> same).onFailure(changed -> wake.run()))::close;
            queries.waiting()
                    .await(context, timeoutMs, subscribe, changed -> withService(context, now -> send(context, now)));
        });
    }

    private void withService(RoutingContext context, Consumer<Local> respond) {
        String id = context.pathParam("id");
        Supplier<RejectedException> unknown = () -> new RejectedException(404, "unknown service ID: " + id);
        local(context, all -> respond.accept(find(all, id).orElseThrow(unknown)));
    }

    private void send(RoutingContext context, Local service) {
        String hash = hash(service);
        context.response().putHeader("X-Consul-ContentHash", hash);
        ConsulResponse.json(context, agentService(service).put("ContentHash", hash));
    }

    private String hash(Local service) {
        return HexFormat.of().toHexDigits(ServiceTags.hash(agentService(service).encode()));
    }

    void healthById(RoutingContext context) {
        String id = context.pathParam("id");
        local(context, all -> {
            Local service = find(all, id).orElse(null);
            if (service == null) {
                JsonObject body = JsonObject.of("AggregatedStatus", Check.CRITICAL, "Service", null, "Checks", null);
                notFound(context, "ServiceId " + id + " not found", body);
            } else {
                sendHealth(context, "", List.of(service), "");
            }
        });
    }

    private static Optional<Local> find(List<Local> all, String id) {
        Stream<Local> withPrefix =
                all.stream().filter(one -> id.equals(one.entry().name() + "/" + one.id()));
        return all.stream().filter(one -> one.id().equals(id)).findFirst().or(withPrefix::findFirst);
    }

    /** The worst status of all instances of a service on this agent. */
    void healthByName(RoutingContext context) {
        String name = Labels.of(context.pathParam("name"));
        local(context, all -> {
            List<Local> found = all.stream()
                    .filter(service -> service.entry().instance().service().equals(name))
                    .toList();
            if (found.isEmpty()) {
                notFound(context, "ServiceName " + context.pathParam("name") + " Not Found", new JsonArray());
            } else {
                sendHealth(context, "[", found, "]");
            }
        });
    }

    private JsonObject health(Local service) {
        JsonArray checks = new JsonArray();
        service.allChecks().forEach(check -> checks.add(check.json()));
        String status = Local.status(List.of(service));
        return JsonObject.of("AggregatedStatus", status, "Service", agentService(service), "Checks", checks);
    }

    private void sendHealth(RoutingContext context, String begin, List<Local> found, String end) {
        String status = Local.status(found);
        context.response().setStatusCode(HEALTH_STATUS.getOrDefault(status, 503));
        if (wantsText(context)) {
            context.response()
                    .putHeader(HttpHeaders.CONTENT_TYPE, "text/plain; charset=utf-8")
                    .end(Bodies.of(context, status));
        } else {
            ListResponses.Format<Local> format = new ListResponses.Format<>(
                    begin, end, one -> ConsulResponse.pieces(RequestHead.of(context), "", health(one)));
            queries.send(context, format, found.stream());
        }
    }

    private static void notFound(RoutingContext context, String text, Object body) {
        if (wantsText(context)) {
            ConsulResponse.error(context, 404, text);
        } else {
            context.response().setStatusCode(404).putHeader("X-Consul-Reason", text.replaceAll("[^ -~]", "?"));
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
        return local.ownAddress() ? service : service.put("Address", "");
    }

    private void local(RoutingContext context, Consumer<List<Local>> respond) {
        TableQueries.read(context, LocalViews.of(ApiRequest.of(context), instances, gate), all -> {
            Stream<LocalService> sorted = all.stream().sorted(Comparator.comparing(LocalViews::sharesIds));
            respond.accept(sorted.map(one -> Local.of(one, agent.datacenter())).toList());
        });
    }
}
