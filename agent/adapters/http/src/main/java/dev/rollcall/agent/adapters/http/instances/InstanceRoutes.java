package dev.rollcall.agent.adapters.http.instances;

import static dev.rollcall.agent.adapters.http.discovery.DiscoveryRoutes.serviceOf;
import static dev.rollcall.agent.transport.http.Parameters.NONE;

import dev.rollcall.agent.adapters.http.discovery.ApiRoutes;
import dev.rollcall.agent.adapters.http.discovery.DiscoveryRoutes;
import dev.rollcall.agent.adapters.http.discovery.RequestBody;
import dev.rollcall.agent.discovery.access.CallerReport;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.discovery.definition.ServiceConfig;
import dev.rollcall.agent.discovery.registration.ExternalRegistrar;
import dev.rollcall.agent.discovery.registration.Registrar;
import dev.rollcall.agent.discovery.registration.Rules;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.body.BodyMemory;
import dev.rollcall.agent.transport.http.body.BodyReader;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.register.ExternalService;
import dev.rollcall.registry.core.register.OverrideChange;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceOverride.Part;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.heap.HeapShares;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Routes that register and change instances and their traffic: {@code /v1/services/{name}/instances/{id}},
 * the rules of a service and {@code /v1/external}. */
public final class InstanceRoutes {
    private static final int MAX_DEFINITION_BYTES = 512 << 10;
    private static final int MAX_ASKED_SERVICES = 50;
    private static final String INSTANCE = "/v1/services/:name/instances/:id";
    private static final String CHECK = INSTANCE + "/checks/:check";
    private static final String OVERRIDE = INSTANCE + "/override";
    private static final String EXTERNAL = "/v1/external";
    private static final String SETTINGS = "/v1/settings";
    private static final String SPLIT = "/v1/services/:name/split";
    private static final String PROTECT = "/v1/services/:name/protect";
    private static final List<String> OVERRIDE_FIELDS = List.of("drain", "weight", "tags", "reason", "until", "for");

    private final Registrar registrar;
    private final ExternalRegistrar external;
    private final Rules rules;
    private final Gate gate;
    private final BodyMemory memory = new BodyMemory(HeapShares.ofThisProcess().instanceRequestBytes());
    private final BodyReader bodies = new BodyReader(memory, ApiRoutes.MAX_BODY_BYTES);
    private final BodyReader definitions = new BodyReader(memory, MAX_DEFINITION_BYTES);

    public InstanceRoutes(Registrar registrar, ExternalRegistrar external, Rules rules, Gate gate) {
        this.rules = rules;
        this.registrar = registrar;
        this.external = external;
        this.gate = gate;
    }

    public void mountOn(Router router) {
        ApiRoutes api = ApiRoutes.ofInstances(router, gate);
        api.changeWithBody(
                HttpMethod.PUT,
                INSTANCE,
                Parameters.of("scope"),
                json(context -> definitions.read(context, body -> put(context, body))));
        api.change(HttpMethod.DELETE, INSTANCE, NONE, json(this::delete));
        api.refuseOthers(INSTANCE, "PUT, DELETE");
        api.changeWithBody(HttpMethod.PUT, CHECK, NONE, withBody(List.of("status", "output"), this::report));
        api.refuseOthers(CHECK, "PUT");
        api.changeWithBody(HttpMethod.POST, OVERRIDE, Parameters.of("wait"), withBody(OVERRIDE_FIELDS, this::override));
        api.change(HttpMethod.DELETE, OVERRIDE, Parameters.of("wait", "reason"), json(this::endOverride));
        api.refuseOthers(OVERRIDE, "POST, DELETE");
        // It writes to the store, and needs the permission for that.
        api.change(HttpMethod.GET, INSTANCE + "/checks", NONE, json(this::checks));
        api.refuseOthers(INSTANCE + "/checks", "GET");

        RuleHandlers of = new RuleHandlers(rules);
        mountRule(api, SPLIT, of::split, withBody(RuleHandlers.SPLIT_FIELDS, of::setSplit), of::endSplit);
        mountRule(api, PROTECT, of::protect, withBody(RuleHandlers.PROTECT_FIELDS, of::setProtect), of::endProtect);
        for (String path : List.of("/v1/services/:name/failover", "/v1/failover")) {
            mountRule(
                    api, path, of::failover, withBody(RuleHandlers.FAILOVER_FIELDS, of::setFailover), of::endFailover);
        }

        api.changeWithBody(HttpMethod.POST, EXTERNAL, NONE, withBody(ExternalBody.FIELDS, this::register));
        api.read(EXTERNAL, Parameters.of("service"), new ExternalList(external.services(), gate)::send);
        api.refuseOthers(EXTERNAL, "GET, HEAD, POST");
        api.change(HttpMethod.DELETE, EXTERNAL + "/:name/:id", NONE, json(this::deregister));
        api.refuseOthers(EXTERNAL + "/:name/:id", "DELETE");
        SettingHandlers settings = new SettingHandlers(rules, external);
        api.changeWithBody(
                HttpMethod.POST,
                SETTINGS,
                NONE,
                withBody(definitions, SettingHandlers.CHANGE_FIELDS, settings::change));
        api.refuseOthers(SETTINGS, "POST");
        String ofExternal = SETTINGS + "/external";
        api.change(HttpMethod.GET, ofExternal, NONE, new ExternalList(external.services(), gate)::sendSettings);
        api.changeWithBody(
                HttpMethod.POST, ofExternal, NONE, withBody(SettingHandlers.COMPLETE_FIELDS, settings::complete));
        api.refuseOthers(ofExternal, "GET, POST");
        api.readOnly("/v1/caller", NONE.andRepeatable(List.of("service")), json(this::caller));
    }

    private Future<JsonObject> caller(RoutingContext context) {
        List<String> services = context.queryParam("service");
        if (services.size() > MAX_ASKED_SERVICES) {
            throw RequestBody.invalid("a request names at most " + MAX_ASKED_SERVICES + " services");
        }
        return CallerReport.of(
                gate, ApiRequest.of(context), services.stream().map(Labels::of).toList());
    }

    private static void mountRule(
            ApiRoutes api,
            String path,
            Function<RoutingContext, Future<JsonObject>> read,
            Handler<RoutingContext> set,
            Function<RoutingContext, Future<JsonObject>> end) {
        api.changeWithBody(HttpMethod.PUT, path, NONE, set);
        api.change(HttpMethod.DELETE, path, NONE, json(end));
        api.read(path, NONE, json(read));
        api.refuseOthers(path, "GET, HEAD, PUT, DELETE");
    }

    private static Handler<RoutingContext> json(Function<RoutingContext, Future<JsonObject>> handler) {
        return context -> handler.apply(context).onComplete(json -> DiscoveryRoutes.json(context, json), context::fail);
    }

    /** The body counts towards the limit of all bodies until its request has ended. */
    private Handler<RoutingContext> withBody(
            List<String> fields, BiFunction<RoutingContext, RequestBody, Future<JsonObject>> handler) {
        return withBody(bodies, fields, handler);
    }

    private static Handler<RoutingContext> withBody(
            BodyReader reader,
            List<String> fields,
            BiFunction<RoutingContext, RequestBody, Future<JsonObject>> handler) {
        return json(context -> reader.read(
                context,
                body -> Future.succeededFuture(Buffer.buffer(body))
                        .compose(json -> handler.apply(context, RequestBody.parse(json, fields)))));
    }

    private Future<JsonObject> put(RoutingContext context, byte[] body) {
        Registrar.IdScope scope = switch (context.request().getParam("scope", "service")) {
            case "service" -> Registrar.IdScope.SERVICE;
            case "agent" -> Registrar.IdScope.AGENT;
            default -> throw RequestBody.invalid("scope has to be service or agent");
        };
        String type = context.request().getHeader(HttpHeaders.CONTENT_TYPE);
        boolean isYaml = type != null && type.toLowerCase(Locale.ROOT).contains("yaml");
        ServiceDefinition definition =
                ServiceConfig.ofRequest(body, isYaml, context.pathParam("name"), context.pathParam("id"));
        return registrar
                .register(permit(context), definition, scope, false)
                .map(found ->
                        found.orElseThrow(() -> new RejectedException(409, "another request has deregistered it")))
                .map(registered -> withWarnings(
                        registered, registrar.saveProblem().stream().toList()));
    }

    private Future<JsonObject> delete(RoutingContext context) {
        String id = context.pathParam("id");
        return registrar.deregister(permit(context), serviceOf(context), id).map(InstanceRoutes::labels);
    }

    private Future<JsonObject> report(RoutingContext context, RequestBody body) {
        String status = body.has("status") ? body.text("status") : "passing";
        if (!List.of("passing", "warning", "critical").contains(status)) {
            throw RequestBody.invalid("status has to be passing, warning or critical");
        }
        String name = serviceOf(context);
        String id = context.pathParam("id");
        String check = context.pathParam("check");
        return registrar
                .checks()
                .report(permit(context), name, id, check, Status.parse(status), body.text("output"))
                .map(InstanceRoutes::withOverride);
    }

    /** A process that moves its instance to another agent takes the override along. */
    private static JsonObject withOverride(ServiceInstance instance) {
        InstanceOverride override = instance.details().override();
        return override.isEmpty() ? labels(instance) : labels(instance).put("override", override.encode());
    }

    private static JsonObject labels(ServiceInstance instance) {
        return JsonObject.of("service", instance.service(), "id", instance.id());
    }

    private Future<JsonObject> override(RoutingContext context, RequestBody body) {
        Set<Part> ended = new HashSet<>();
        Map<Part, InstanceOverride.Origin> parts = new HashMap<>();
        Instant now = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        String reason = body.text("reason");
        for (Part part : Part.values()) {
            if (part == Part.DRAIN ? body.flag(part.text()) : body.has(part.text())) {
                parts.put(part, registrar.origin(permit(context), part, reason, now, until(body, now)));
            } else if (body.has(part.text()) || body.isNull(part.text())) {
                ended.add(part);
            }
        }
        if (parts.isEmpty() && (ended.isEmpty() || body.has("until") || body.has("for"))) {
            throw RequestBody.invalid(
                    "nothing is set: send \"drain\":true, a weight or tags; false and null end them at once");
        }
        List<String> tags = body.texts("tags").stream().distinct().toList();
        return override(context, new InstanceOverride(parts, body.number("weight", 0), tags), ended, reason);
    }

    private Future<JsonObject> endOverride(RoutingContext context) {
        String reason = context.request().getParam("reason", "");
        return override(context, InstanceOverride.NONE, Set.of(Part.values()), reason);
    }

    private static @Nullable Instant until(RequestBody body, Instant now) {
        if (body.has("for") && body.has("until")) {
            throw RequestBody.invalid("send either for or until");
        }
        if (body.has("for")) {
            return now.plus(body.duration("for", Duration.ZERO));
        }
        try {
            return body.has("until") ? OffsetDateTime.parse(body.text("until")).toInstant() : null;
        } catch (DateTimeParseException malformed) {
            throw RequestBody.invalid("until has to be a time with its offset, such as 2030-01-31T18:00:00Z");
        }
    }

    private Future<JsonObject> override(RoutingContext context, InstanceOverride set, Set<Part> ended, String reason) {
        Permit permit = permit(context);
        OverrideChange change = new OverrideChange(set, ended, reason, permit.userOrAgent());
        boolean wait = Parameters.exactFlag(context, "wait");
        String service = serviceOf(context);
        String id = context.pathParam("id");
        return requireFreeTags(permit, service, id, set.tags())
                .compose(free -> registrar.override(permit, service, id, change, wait))
                .map(InstanceRecord::encode);
    }

    /** Refuses a tag that a check of the instance decides, because an override cannot set it. */
    private Future<Void> requireFreeTags(Permit permit, String service, String id, List<String> tags) {
        if (tags.isEmpty()) {
            return Future.succeededFuture();
        }
        return permit.require(List.of(service))
                .compose(owner -> rules.read(service).otherwiseEmpty())
                .map(view -> {
                    Stream.ofNullable(view)
                            .flatMap(known -> known.instances().stream())
                            .filter(one ->
                                    one.id().equals(id) || one.registeredId().equalsIgnoreCase(id))
                            .flatMap(one -> one.details().attributes().checkTags().stream())
                            .filter(tag -> tags.stream().anyMatch(tag::equalsIgnoreCase))
                            .findFirst()
                            .ifPresent(tag -> {
                                throw RequestBody.invalid(
                                        "a check decides the tag " + tag + ": remove it from the override");
                            });
                    return null;
                });
    }

    private static JsonObject withWarnings(ServiceInstance instance, List<String> warnings) {
        JsonObject record = InstanceRecord.encode(instance);
        return warnings.isEmpty() ? record : record.put("warnings", new JsonArray(warnings));
    }

    private Future<JsonObject> checks(RoutingContext context) {
        String id = context.pathParam("id");
        return registrar.readChecks(permit(context), serviceOf(context), id).map(all -> JsonObject.of("checks", all));
    }

    /** An unchanged definition stays as it is stored, with the parts that only Consul's API can express. */
    private Future<JsonObject> register(RoutingContext context, RequestBody body) {
        Permit permit = permit(context);
        return unchanged(permit, body)
                .compose(same -> same.map(one -> external.services()
                                .change(one.service(), one.id(), stored -> stored, permit.writer(one.service())))
                        .orElseGet(() -> external.register(permit, ExternalBody.parse(body))))
                .map(InstanceRecord::encode);
    }

    private Future<Optional<ExternalService>> unchanged(Permit permit, RequestBody body) {
        if (!Stream.of("service", "id", "checks", "weight").allMatch(body::has)) {
            return Future.succeededFuture(Optional.empty());
        }
        String service = Labels.of(body.text("service"));
        String id = Labels.of(String.valueOf(body.source().getValue("id")));
        return permit.require(List.of(service))
                .compose(owner -> external.services().find(service, id))
                .map(stored -> stored.filter(one -> ExternalBody.describes(body, one)));
    }

    private Future<JsonObject> deregister(RoutingContext context) {
        String service = serviceOf(context);
        return external.deregister(permit(context), service, context.pathParam("id"))
                .map(id -> JsonObject.of("service", service, "id", id));
    }

    private static Permit permit(RoutingContext context) {
        return Permit.of(ApiRequest.of(context));
    }
}
