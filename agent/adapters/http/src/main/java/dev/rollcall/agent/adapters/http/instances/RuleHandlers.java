package dev.rollcall.agent.adapters.http.instances;

import dev.rollcall.agent.adapters.http.discovery.DiscoveryRoutes;
import dev.rollcall.agent.adapters.http.discovery.RequestBody;
import dev.rollcall.agent.adapters.http.discovery.TrafficReport;
import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.registration.Rules;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Split;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Handlers for the split, the failover and the protection of a service. PUT takes the response of GET too. Its counts and warnings
 * are results, and have no effect. A field that repeats a rule has to agree with that rule.
 */
record RuleHandlers(Rules rules) {
    static final List<String> SPLIT_FIELDS =
            List.of("split", "force", "service", "parts", "failover", "protectBelow", "rulesProblem", "warnings");

    static final List<String> PROTECT_FIELDS =
            List.of("below", "service", "healthy", "critical", "portOpen", "kept", "rulesProblem");

    static final List<String> FAILOVER_FIELDS = Stream.concat(
                    Failover.FIELDS.stream(),
                    Stream.of("force", "service", "failover", "default", "localEndpoints", "failedOverTo"))
            .toList();

    Future<JsonObject> split(RoutingContext context) {
        return read(context).map(RuleHandlers::encodeSplit);
    }

    Future<JsonObject> setSplit(RoutingContext context, RequestBody body) {
        Split split = Split.decode(body.require("split").object("split"));
        return current(context, body).compose(view -> {
            requireRestUnchanged(body, view.rules(), split);
            return split.isEmpty() && wasRead(body)
                    ? endSplit(context)
                    : rules.set(permit(context), view.name(), split, body.flag("force"))
                            .map(RuleHandlers::encodeSplit);
        });
    }

    private static void requireRestUnchanged(RequestBody body, ServiceRules current, Split split) {
        if (body.has("failover") && !decodeFailover(body).equals(current.failover())) {
            throw RequestBody.invalid("this route does not change the failover: remove that field");
        }
        if (body.number("protectBelow", current.protectBelow()) != current.protectBelow()) {
            throw RequestBody.invalid("this route does not change protectBelow: remove that field");
        }
        for (JsonReader part : body.children("parts")) {
            if (Stream.of(split, current.split())
                    .noneMatch(one -> one.percentOf(part.text("tag")) == part.number("percent"))) {
                throw RequestBody.invalid("parts only shows the split: give the shares in split, and remove parts");
            }
        }
    }

    Future<JsonObject> endSplit(RoutingContext context) {
        return rules.endSplit(permit(context), serviceOf(context)).map(RuleHandlers::encodeSplit);
    }

    private static JsonObject encodeSplit(ServiceView view) {
        return new TrafficReport(view).ofSplit();
    }

    Future<JsonObject> protect(RoutingContext context) {
        return read(context).map(TrafficReport::ofProtect);
    }

    Future<JsonObject> setProtect(RoutingContext context, RequestBody body) {
        requireService(context, body);
        if (body.source().getValue("below") instanceof Number given
                && given.doubleValue() == given.intValue()
                && given.intValue() >= (wasRead(body) ? 0 : 1)
                && given.intValue() <= 100) {
            return protect(context, given.intValue());
        }
        throw RequestBody.invalid(
                "below has to be a whole percentage from 1 to 100, as in {\"below\":50}; DELETE ends the rule");
    }

    Future<JsonObject> endProtect(RoutingContext context) {
        return protect(context, 0);
    }

    private Future<JsonObject> protect(RoutingContext context, int percent) {
        return rules.setProtectBelow(permit(context), serviceOf(context), percent)
                .map(TrafficReport::ofProtect);
    }

    Future<JsonObject> failover(RoutingContext context) {
        return read(context).map(this::encodeFailover);
    }

    Future<JsonObject> setFailover(RoutingContext context, RequestBody body) {
        if (body.has("failover") && Failover.FIELDS.stream().anyMatch(body::has)) {
            throw RequestBody.invalid("the rule is given twice: send its fields either in failover or beside it");
        }
        Failover rule = body.has("failover") ? decodeFailover(body) : Failover.decode(body);
        return current(context, body).compose(view -> {
            if (!body.flag("default")) {
                return failover(
                        context,
                        rule,
                        body.flag("force") || rule.equals(view.rules().failover()));
            }
            Failover byDefault = view.name().equals(Rules.DEFAULT)
                    ? Failover.OFF
                    : rules.table().directory().failoverOf(ServiceRules.NONE);
            if (!rule.equals(byDefault)) {
                throw RequestBody.invalid("this is not the default rule: remove the field default");
            }
            return endFailover(context);
        });
    }

    private static Failover decodeFailover(RequestBody body) {
        return Failover.decode(new RequestBody(body.object("failover"), Failover.FIELDS));
    }

    Future<JsonObject> endFailover(RoutingContext context) {
        return failover(context, null, false);
    }

    private Future<JsonObject> failover(RoutingContext context, @Nullable Failover rule, boolean force) {
        return rules.setFailover(permit(context), serviceOf(context), rule, force)
                .map(this::encodeFailover);
    }

    private JsonObject encodeFailover(ServiceView view) {
        return TrafficReport.ofFailover(view, rules.table().directory());
    }

    private Future<ServiceView> read(RoutingContext context) {
        String service = serviceOf(context);
        ReadScope scope = service.equals(Rules.DEFAULT) ? ReadScope.OPEN : ReadScope.of(ApiRequest.of(context));
        return scope.read(service, () -> rules.read(service));
    }

    /** Returns the service that a request is about to change, if the caller may do that. */
    private Future<ServiceView> current(RoutingContext context, RequestBody body) {
        requireService(context, body);
        String service = serviceOf(context);
        return Rules.require(permit(context), service).compose(owner -> rules.read(service));
    }

    private static void requireService(RoutingContext context, RequestBody body) {
        String given = body.text("service");
        if (wasRead(body) && !(given.isEmpty() ? Rules.DEFAULT : Labels.of(given)).equals(serviceOf(context))) {
            throw RequestBody.invalid("the body names another service than the path: remove the field service");
        }
    }

    /** Only a response has the name of the service. It shows a missing rule as an empty one, which is otherwise a mistake. */
    private static boolean wasRead(RequestBody body) {
        return body.has("service");
    }

    private static String serviceOf(RoutingContext context) {
        return context.pathParam("name") == null ? Rules.DEFAULT : DiscoveryRoutes.serviceOf(context);
    }

    private static Permit permit(RoutingContext context) {
        return Permit.of(ApiRequest.of(context));
    }
}
